# The image of `judge-relay serve`: the binary, its licences and the system's certificate authorities.
# It writes no file outside the optional archive, so that it runs with a read-only root file system.

FROM rust:1.95-slim-bookworm AS build
WORKDIR /build
# For scripts/licences.
RUN apt-get update && apt-get install -y --no-install-recommends jq

# Dependencies first, in a layer of their own: minutes of compiling that only Cargo.toml and Cargo.lock can outdate.
# rust-toolchain.toml stays out: it would make rustup fetch formatter and linter, and the image's tag pins the compiler.
COPY Cargo.toml Cargo.lock ./
RUN mkdir src \
    && echo 'fn main() {}' > src/main.rs \
    && touch src/lib.rs \
    && cargo build --release --locked \
    && rm -r src

# The migrations are compiled into the binary.
COPY build.rs ./
COPY migrations migrations
COPY src src
# The copied files may be older than the empty ones above; cargo goes by their times.
# Line tables, mostly of dependencies, are four fifths of the file. Names of functions stay, and a panic says its place.
RUN touch src/lib.rs src/main.rs \
    && cargo build --release --locked --bin judge-relay \
    && strip --strip-debug target/release/judge-relay

COPY scripts/licences scripts/
RUN cargo fetch --locked && scripts/licences notices > THIRD-PARTY-NOTICES

FROM debian:bookworm-slim
# For verified TLS towards PostgreSQL, Redis and the controller.
RUN apt-get update \
    && apt-get install -y --no-install-recommends ca-certificates \
    && rm -rf /var/lib/apt/lists/*
COPY --from=build /build/target/release/judge-relay /usr/local/bin/judge-relay
COPY LICENSE-APACHE LICENSE-MIT /usr/share/doc/judge-relay/
COPY --from=build /build/THIRD-PARTY-NOTICES /usr/share/doc/judge-relay/

# A number, not a name: Kubernetes can then check runAsNonRoot.
USER 10001:10001
EXPOSE 8080
# The first one begins the drain; see terminationGracePeriodSeconds in deploy/kubernetes.yaml.
STOPSIGNAL SIGTERM
ENTRYPOINT ["judge-relay"]
CMD ["serve"]
