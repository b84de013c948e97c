# Adds QUIC to an application's image that's based on Ubuntu or Debian. The build fails if QUIC wouldn't work.
ARG IMAGE=orders:1
FROM $IMAGE
USER root

# Newer systems call the package libgnutls30t64. apt finds it by this name too.
RUN apt-get update \
    && apt-get install -y --no-install-recommends libgnutls30 \
    && rm -rf /var/lib/apt/lists/*

# Loads libngtcp2 from the application in /app, or else from the system. The loader skips other architectures' files.
RUN problem=$(LD_LIBRARY_PATH=/app:/app/runtimes/linux-x64/native:/app/runtimes/linux-arm64/native \
      LD_PRELOAD=libngtcp2_crypto_gnutls.so.8 LD_BIND_NOW=1 /bin/true 2>&1) && [ -z "$problem" ] \
    || { echo "No QUIC: libngtcp2 can't be loaded. Were RpcNet's packages built with it? $problem" >&2; exit 1; }

USER $APP_UID
