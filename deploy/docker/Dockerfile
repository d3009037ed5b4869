# syntax=docker/dockerfile:1
# A node, an edge and the tool, as an ordinary user, without special flags: `docker build -f deploy/docker/Dockerfile -t farthing .`
# To use existing binaries in DIR/out instead, add: --build-context build=DIR
FROM rust:1.95-bookworm AS build
RUN apt-get update \
 && apt-get install -y --no-install-recommends clang libclang-dev libssl-dev pkg-config zlib1g-dev \
 && rm -rf /var/lib/apt/lists/*
WORKDIR /src
COPY . .
# The image's own toolchain is the one that rust-toolchain.toml names.
ENV RUSTUP_TOOLCHAIN=1.95.0
# For --version: --build-arg FARTHING_COMMIT=$(git rev-parse --short=8 HEAD)
ARG FARTHING_COMMIT
RUN --mount=type=cache,target=/usr/local/cargo/registry --mount=type=cache,target=/src/target \
    cluster/pgo/build.sh \
 && install -D -t /out target/dist/farthing target/dist/farthing-node target/dist/farthing-verify target/dist/farthing-edge

FROM debian:bookworm-slim
# Object storage, webhooks and rails are called by HTTPS. The scripts read certificates with openssl.
RUN apt-get update \
 && apt-get install -y --no-install-recommends ca-certificates libssl3 openssl zlib1g \
 && rm -rf /var/lib/apt/lists/*
COPY --from=build /out/ /usr/local/bin/
COPY --chmod=755 deploy/docker/scripts/ /opt/farthing/
# A new volume takes the owner of its mount point in the image. compose.yml mounts volumes below /keys.
RUN useradd --system --uid 10001 --home-dir /data farthing \
 && install -d -o farthing -g farthing -m 0700 /data /setup /keys /keys/1 /keys/2 /keys/3 \
    /keys/gateway /keys/payouts /keys/treasury /keys/sink /keys/backup /keys/edge
USER farthing
VOLUME ["/data", "/setup"]
# Clients, the other nodes, scrapers and probes.
EXPOSE 4001 4002 4003
ENTRYPOINT ["farthing-node"]
