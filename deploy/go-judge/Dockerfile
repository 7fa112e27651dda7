# A sandbox for the judger: go-judge's published image, which is a bare Debian, with the compilers of the built-in languages.
# Keep the built image: a later build may get other versions of the compilers.

FROM criyle/go-judge:v1.12.2
RUN apt-get update \
    && apt-get install -y --no-install-recommends gcc g++ libc6-dev python3 default-jdk-headless rustc \
    && rm -rf /var/lib/apt/lists/*
# Programs see only what mount.yaml lists. Java needs the configuration of the version that was installed.
RUN java=$(ls -d /etc/java-*-openjdk) \
    && sed -i -E "s|/etc/java-[0-9]+-openjdk|$java|" /opt/mount.yaml \
    && grep -q "source: $java" /opt/mount.yaml
