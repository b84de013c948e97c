# Adds QUIC to an application's image that's based on Alpine. The build fails if QUIC wouldn't work.
ARG IMAGE=orders:1
FROM $IMAGE
USER root

# With an older libmsquic, a server that asks for client certificates uses only TCP.
RUN apk add --no-cache 'libmsquic>=2.5.10' \
    && ldd /usr/lib/libmsquic.so.2

USER $APP_UID
