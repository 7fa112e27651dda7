# The image of `judge-relay serve`: the binary, its licences and the system's certificate authorities.
# It runs with a read-only root file system. Uploads of problems need a writable /tmp, and `judger` a writable --work-dir.

FROM rust:1.95-slim-bookworm AS build
WORKDIR /build
# For scripts/licences.
RUN apt-get update && apt-get install -y --no-install-recommends jq

# rust-toolchain.toml stays out: it would make rustup fetch formatter and linter, and the image's tag pins the compiler.
COPY Cargo.toml Cargo.lock build.rs ./
# The migrations are compiled into the binary.
COPY migrations migrations
COPY crates crates
COPY src src
# Without the demo, the drills and the benchmarks, which need servers that the image lacks.
RUN cargo build --profile dist --locked --no-default-features

COPY scripts/licences scripts/
RUN cargo fetch --locked && scripts/licences notices > THIRD-PARTY-NOTICES

FROM debian:bookworm-slim
# For verified TLS towards PostgreSQL, Redis and the controller.
RUN apt-get update \
    && apt-get install -y --no-install-recommends ca-certificates \
    && rm -rf /var/lib/apt/lists/*
COPY --from=build /build/target/dist/judge-relay /usr/local/bin/judge-relay
COPY LICENSE-APACHE LICENSE-MIT /usr/share/doc/judge-relay/
COPY --from=build /build/THIRD-PARTY-NOTICES /usr/share/doc/judge-relay/

# A number, not a name: Kubernetes can then check runAsNonRoot.
USER 10001:10001
EXPOSE 8080
# The first one begins the drain; see terminationGracePeriodSeconds in deploy/kubernetes.yaml.
STOPSIGNAL SIGTERM
ENTRYPOINT ["judge-relay"]
CMD ["serve"]
