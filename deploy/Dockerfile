# From the root of the repository: docker build --file deploy/Dockerfile --tag dt .
FROM node:26-bookworm AS build
WORKDIR /src/dt
COPY . .
# Without node_modules, this builds the packages in the same way as an install from git.
RUN rm -rf node_modules && npm pack --pack-destination /src

FROM node:26-bookworm-slim
COPY --from=build /src/dt-*.tgz /tmp/dt.tgz
RUN npm install --global --omit=dev --no-audit --no-fund /tmp/dt.tgz && rm -rf /tmp/dt.tgz /root/.npm \
  && install --directory --owner=node --mode=0700 /var/lib/dt
USER node
VOLUME /var/lib/dt
# 7001: members and clients. 9101: probes and metrics.
EXPOSE 7001 9101
ENTRYPOINT ["dt"]
CMD ["server", "--config", "/etc/dt/server.yaml"]
