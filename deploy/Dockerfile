# From the root of the repository: docker build --file deploy/Dockerfile --tag dt .
FROM node:26-bookworm AS build
WORKDIR /src/dt
COPY . .
RUN npm run release

FROM node:26-bookworm-slim
COPY --from=build /src/dt/release/dt-[0-9]*.tgz /tmp/dt.tgz
RUN npm install --global --omit=dev --no-audit --no-fund /tmp/dt.tgz && rm -rf /tmp/dt.tgz /root/.npm \
  && install --directory --owner=node --mode=0700 /var/lib/dt
COPY deploy/server.yaml /etc/dt/server.yaml
USER node
VOLUME /var/lib/dt
# 7001: members and clients. 9101: probes, metrics, the HTTP API and the console.
EXPOSE 7001 9101
ENTRYPOINT ["dt"]
CMD ["server", "--config", "/etc/dt/server.yaml"]
