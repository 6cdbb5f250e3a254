# A server in a container. Run `./dev package` first, and then:
#   docker build -t banyan -f packaging/Dockerfile build/packages
#   docker run -p 6379:6379 -v banyan:/var/lib/banyan banyan
FROM debian:12-slim
COPY banyan_*.deb /tmp/
RUN apt-get update && apt-get install -y --no-install-recommends /tmp/banyan_*.deb libicu72 libgeos-c1v5 && rm -rf /tmp/banyan_*.deb /var/lib/apt/lists/*
USER banyan
VOLUME /var/lib/banyan
EXPOSE 6379
# The server listens on all addresses, because only published ports can be reached from outside the container.
# Arguments after the name of the image are added as settings:
#   docker run ... banyan --requirepass secret
ENTRYPOINT ["banyan", "server", "/etc/banyan/banyan.conf", "--bind", "*", "--protected-mode", "no", "--logfile", ""]
