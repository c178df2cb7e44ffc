apiVersion: v2
name: dt
description: A dt cluster, with its config center and message queue.
# `npm run release` sets both versions.
version: 0.0.0-dev
appVersion: 0.0.0-dev
