# Builds the image from source: make container. packaging/Containerfile makes the same image from a finished tarball.

ARG BUILDER=docker.io/library/swift:6.3-bookworm@sha256:b9e0e29363c4463ea1726ccc9d9b6a0b37ade2c8794dcec6e2c8fdcf1eef7a99
ARG BASE=docker.io/library/debian:13-slim

FROM ${BUILDER} AS build
WORKDIR /slipway
COPY . .
RUN scripts/setup build \
    && tarball=$(scripts/packaging/dist) \
    && mkdir /installed \
    && tar --extract --file "$tarball" --strip-components=1 --directory /installed

FROM ${BASE}
RUN apt-get update \
    && apt-get install --yes --no-install-recommends ca-certificates openssh-client \
    && rm -rf /var/lib/apt/lists/*
COPY --from=build /installed/ /usr/local/
WORKDIR /work
ENTRYPOINT ["slipway"]
CMD ["--help"]
