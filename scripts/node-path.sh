# Sourced from the repository's root. Puts the tools of tests/clients/package.json first in PATH, along with the Node.js
# that scripts/install fetches if this machine's own is too old.
PATH="$(realpath -m "${CARGO_TARGET_DIR:-target}/node/bin"):$PATH"
PATH="$PWD/tests/clients/node_modules/.bin:$PWD/tests/clients/typescript-5/node_modules/.bin:$PATH"
