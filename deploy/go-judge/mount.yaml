# All that a program sees of the sandbox's files. go-judge skips a source that does not exist.
mount:
  - { type: bind, readonly: true, source: /usr, target: /usr }
  - { type: bind, readonly: true, source: /bin, target: /bin }
  - { type: bind, readonly: true, source: /lib, target: /lib }
  - { type: bind, readonly: true, source: /lib64, target: /lib64 }
  - { type: bind, readonly: true, source: /etc/alternatives, target: /etc/alternatives }
  - { type: bind, readonly: true, source: /etc/ld.so.cache, target: /etc/ld.so.cache }
  # Debian keeps a part of each JDK here.
  - { type: bind, readonly: true, source: /etc/java-17-openjdk, target: /etc/java-17-openjdk }
  - { type: bind, readonly: true, source: /etc/java-21-openjdk, target: /etc/java-21-openjdk }
  - { type: bind, readonly: true, source: /etc/java-25-openjdk, target: /etc/java-25-openjdk }
  # For images that add Pascal, C#, Ruby or Haskell.
  - { type: bind, readonly: true, source: /etc/fpc.cfg, target: /etc/fpc.cfg }
  - { type: bind, readonly: true, source: /var/lib/gems, target: /var/lib/gems }
  - { type: bind, readonly: true, source: /var/lib/ghc, target: /var/lib/ghc }
  # For programs that draw.
  - { type: bind, readonly: true, source: /etc/matplotlibrc, target: /etc/matplotlibrc }
  - { type: bind, readonly: true, source: /etc/fonts, target: /etc/fonts }
  # PHP's other folders are for web servers, and may hold a site's passwords.
  - { type: bind, readonly: true, source: /etc/php/8.1/cli, target: /etc/php/8.1/cli }
  - { type: bind, readonly: true, source: /etc/php/8.1/mods-available, target: /etc/php/8.1/mods-available }
  - { type: bind, readonly: true, source: /etc/php/8.2/cli, target: /etc/php/8.2/cli }
  - { type: bind, readonly: true, source: /etc/php/8.2/mods-available, target: /etc/php/8.2/mods-available }
  - { type: bind, readonly: true, source: /etc/php/8.3/cli, target: /etc/php/8.3/cli }
  - { type: bind, readonly: true, source: /etc/php/8.3/mods-available, target: /etc/php/8.3/mods-available }
  - { type: bind, readonly: true, source: /etc/php/8.4/cli, target: /etc/php/8.4/cli }
  - { type: bind, readonly: true, source: /etc/php/8.4/mods-available, target: /etc/php/8.4/mods-available }
  - { type: bind, readonly: true, source: /etc/php/8.5/cli, target: /etc/php/8.5/cli }
  - { type: bind, readonly: true, source: /etc/php/8.5/mods-available, target: /etc/php/8.5/mods-available }
  - { type: bind, source: /dev/full, target: /dev/full }
  - { type: bind, source: /dev/null, target: /dev/null }
  - { type: bind, source: /dev/random, target: /dev/random }
  - { type: bind, source: /dev/urandom, target: /dev/urandom }
  - { type: bind, source: /dev/zero, target: /dev/zero }
  # An input and an answer (256 MiB each), an output and a checker (128 MiB each). Only existing files take memory.
  # The default mode is sticky, which would keep a program from replacing the files that it is given.
  - { type: tmpfs, target: /w, data: "size=768m,nr_inodes=4k,mode=0777" }
  - { type: tmpfs, target: /tmp, data: "size=256m,nr_inodes=4k" }
  # For the locks of Python's multiprocessing.
  - { type: tmpfs, target: /dev/shm, data: "size=64m,nr_inodes=4k" }
proc: true
