# Builds an image with the contents of the npm package:
#   docker build --file deploy/Dockerfile --tag etcdscope .
# The package is the same for every platform, so it is built without emulation.
FROM --platform=$BUILDPLATFORM node:26-trixie-slim AS build
WORKDIR /source
COPY . .
# A sub-path such as /etcdscope. Next.js compiles it into the web UI.
ARG ETCDSCOPE_BASE_PATH=
RUN npm run prepare
RUN mkdir /data

# Node and nothing else: no shell, no package manager.
FROM gcr.io/distroless/nodejs26-debian13:nonroot
WORKDIR /app
COPY --from=build /source/bundle node_modules/etcdscope
COPY --from=build --chown=65532:65532 /data /data
ENV NODE_ENV=production HOST=:: PORT=4380 DATABASE_URL=file:/data/etcdscope.db
# With PostgreSQL, generated keys are stored below this directory.
ENV XDG_DATA_HOME=/data
# By default, glibc gives each thread its own pool of freed memory.
ENV MALLOC_ARENA_MAX=2
USER 65532:65532
VOLUME /data
EXPOSE 4380
# The start period allows for a long migration. It ends with the first success. The check avoids `fetch`, which can use a proxy.
HEALTHCHECK --start-period=6h CMD ["/nodejs/bin/node", "--eval", "const ask = (client) => events.once(client.get({ host: '127.0.0.1', port: process.env.PORT, path: '/readyz', agent: false, rejectUnauthorized: false }), 'response'); ask(http).catch(() => ask(https)).then(([{ statusCode }]) => process.exit(statusCode === 200 ? 0 : 1), () => process.exit(1))"]
CMD ["node_modules/etcdscope/dist/etcdscope.js", "serve"]
