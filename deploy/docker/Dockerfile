# A Capstan node and the kv command. The build context is a packaged checkout:
#
#   ./mvnw -DskipTests package && docker build -t capstan -f deploy/docker/Dockerfile .
#
# The base image has Java 25. deploy/docker/build creates one if no registry is reachable.
ARG BASE_IMAGE=eclipse-temurin:25-jre
FROM ${BASE_IMAGE}
RUN useradd --uid 7400 --home-dir /var/lib/capstan --create-home --shell /usr/sbin/nologin capstan \
  && ln -s /opt/capstan/kv /usr/local/bin/kv
COPY kv LICENSE THIRD-PARTY-NOTICES.* /opt/capstan/
COPY deploy/target/dist/lib /opt/capstan/lib
# The class-data archive is optional; it only speeds up startup.
RUN kv archive || true
USER 7400
WORKDIR /var/lib/capstan
VOLUME /var/lib/capstan
ENV CAPSTAN_DIRECTORY=/var/lib/capstan/data
EXPOSE 7400 7500 7600
ENTRYPOINT ["/opt/capstan/kv", "server"]
