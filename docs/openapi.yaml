openapi: 3.1.1
info:
  title: dt
  version: 1.0.0
  summary: The HTTP API of dt's key-value store.
  description: |
    Any node with `http.api: true` accepts any request. See docs/reference/http.md for examples.

    A key is a path of names separated by slashes. It follows the operation in the URL, as in `/v1/kv/app/db/host`. A slash
    between names can also be written as `%2F`.

    Successful responses, except watches and releases, identify the serving member in the headers `Dt-Cluster-Id` (percent-encoded),
    `Dt-Member-Id`, `Dt-Store-Revision` (the member's latest revision) and `Dt-Raft-Term`.
  license:
    name: Apache-2.0
    identifier: Apache-2.0
servers:
  - url: http://127.0.0.1:9101
    description: A node's `http.listen` address. Use HTTPS if the node has a `tls` section.
security:
  - {}
  - password: []
  - token: []
  - certificate: []
paths:
  /v1/kv/{key}:
    parameters:
      - $ref: "#/components/parameters/key"
      - $ref: "#/components/parameters/exactKey"
    get:
      operationId: getKey
      summary: Read a key.
      parameters:
        - $ref: "#/components/parameters/store"
        - name: raw
          in: query
          description: Return only the value, as `application/octet-stream`.
          schema: { type: boolean, default: false }
        - $ref: "#/components/parameters/revision"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/minRevision"
      responses:
        "200":
          description: The key's value and metadata.
          headers:
            Dt-Revision:
              description: The key's `modRevision`, for use with `ifRevision`.
              schema: { type: integer }
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Node" }
            application/octet-stream: {}
        "404":
          description: The key does not exist.
          content: { application/json: { schema: { $ref: "#/components/schemas/Error" } } }
        default: { $ref: "#/components/responses/Error" }
    put:
      operationId: putKey
      summary: Store a value.
      parameters:
        - $ref: "#/components/parameters/store"
        - name: ifRevision
          in: query
          description: Store only if the key has this `modRevision`. Use 0 to require that the key does not exist.
          schema: { type: integer, minimum: 0 }
      requestBody:
        description: The value, stored byte for byte. The content type is ignored.
        required: true
        content:
          "*/*": {}
      responses:
        "200": { $ref: "#/components/responses/Written" }
        "409":
          description: The key does not match `ifRevision`, or its path conflicts with an existing value or directory.
          content:
            application/json:
              schema:
                allOf:
                  - $ref: "#/components/schemas/Error"
                  - type: object
                    properties:
                      modRevision:
                        description: The key's current revision, or 0 if it does not exist.
                        type: integer
        "413":
          description: The value is too large.
          content: { application/json: { schema: { $ref: "#/components/schemas/Error" } } }
        default: { $ref: "#/components/responses/Error" }
    delete:
      operationId: deleteKey
      summary: Delete a key or an empty directory.
      parameters:
        - $ref: "#/components/parameters/store"
        - name: recursive
          in: query
          description: Delete a directory and its contents atomically.
          schema: { type: boolean, default: false }
      responses:
        "200": { $ref: "#/components/responses/Written" }
        "409":
          description: The directory is not empty.
          content: { application/json: { schema: { $ref: "#/components/schemas/Error" } } }
        default: { $ref: "#/components/responses/Error" }
  /v1/list/{directory}:
    parameters:
      - name: directory
        in: path
        required: true
        description: Names separated by slashes. Empty for the root.
        schema: { type: string }
        example: app/db
      - $ref: "#/components/parameters/exactKey"
    get:
      operationId: listDirectory
      summary: List one page of a directory.
      parameters:
        - $ref: "#/components/parameters/store"
        - name: recursive
          in: query
          description: Include all descendants. Each directory precedes its contents.
          schema: { type: boolean, default: false }
        - name: keysOnly
          in: query
          description: Return only the `key` and `kind` of each entry.
          schema: { type: boolean, default: false }
        - name: limit
          in: query
          description: The maximum number of entries. The default is the node's page size, 1000.
          schema: { type: integer, minimum: 0 }
        - name: startAfter
          in: query
          description: Start after this key, usually the last key of the previous page.
          schema: { type: string }
        - $ref: "#/components/parameters/revision"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/minRevision"
      responses:
        "200":
          description: One page. It is empty if the directory does not exist.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [revision, hasMore, entries]
                properties:
                  revision:
                    description: The revision at which the page was read.
                    type: integer
                  hasMore:
                    description: True if another page follows.
                    type: boolean
                  entries:
                    type: array
                    items:
                      anyOf:
                        - $ref: "#/components/schemas/Node"
                        - $ref: "#/components/schemas/Key"
        default: { $ref: "#/components/responses/Error" }
  /v1/leases:
    post:
      operationId: grantLease
      summary: Grant a lease. Its keys are deleted when it expires.
      parameters:
        - $ref: "#/components/parameters/store"
        - name: ttlMs
          in: query
          required: true
          description: The time to live in milliseconds, from 1 second to 366 days.
          schema: { type: integer, minimum: 1000, maximum: 31622400000 }
      responses:
        "200":
          description: The lease was granted.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [lease, ttlMs]
                properties:
                  lease: { $ref: "#/components/schemas/Lease" }
                  ttlMs: { type: integer }
        default: { $ref: "#/components/responses/Error" }
  /v1/leases/{lease}:
    parameters:
      - name: lease
        in: path
        required: true
        schema: { $ref: "#/components/schemas/Lease" }
    put:
      operationId: renewLease
      summary: Renew a lease for its full time to live.
      parameters:
        - $ref: "#/components/parameters/store"
      responses:
        "200":
          description: The lease was renewed.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [lease, remainingMs]
                properties:
                  lease: { $ref: "#/components/schemas/Lease" }
                  remainingMs: { type: integer }
        default: { $ref: "#/components/responses/Error" }
    delete:
      operationId: revokeLease
      summary: Revoke a lease and delete its keys.
      parameters:
        - $ref: "#/components/parameters/store"
      responses:
        "200":
          description: The lease was revoked.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [lease, revision]
                properties:
                  lease: { $ref: "#/components/schemas/Lease" }
                  revision:
                    description: The revision of the write that deleted the lease's keys, or 0 if it had none.
                    type: integer
        default: { $ref: "#/components/responses/Error" }
  /v1/stores:
    get:
      operationId: listStores
      summary: List the key-value stores that the node knows.
      responses:
        "200":
          description: The stores, in the order of their group ids.
          content:
            application/json:
              schema:
                type: object
                required: [stores]
                properties:
                  stores:
                    type: array
                    items:
                      type: object
                      required: [name, groupId, isFlat]
                      properties:
                        name: { type: string }
                        groupId: { type: integer }
                        isFlat: { type: boolean }
        default: { $ref: "#/components/responses/Error" }
  /v1/history:
    get:
      operationId: getHistoryLimits
      summary: Read the history limits. Requires read permission on all keys of the store.
      parameters:
        - $ref: "#/components/parameters/store"
      responses:
        "200": { $ref: "#/components/responses/History" }
        default: { $ref: "#/components/responses/Error" }
    put:
      operationId: setHistoryLimits
      summary: Change the given history limits. Requires write permission on all keys of the store.
      parameters:
        - $ref: "#/components/parameters/store"
        - { name: revisions, in: query, schema: { type: integer, minimum: 0 } }
        - { name: ageMs, in: query, schema: { type: integer, minimum: 0 } }
        - { name: bytes, in: query, schema: { type: integer, minimum: 0 } }
      responses:
        "200": { $ref: "#/components/responses/History" }
        default: { $ref: "#/components/responses/Error" }
  /v1/txn:
    post:
      operationId: runTransaction
      summary: Run a conditional transaction on several keys.
      description: |
        Runs `success` if all comparisons in `compare` hold, and `failure` otherwise. The operations are applied atomically,
        with one revision. See docs/reference/kv.md for details.
      parameters:
        - $ref: "#/components/parameters/store"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/Transaction" }
      responses:
        "200":
          description: One of the two branches ran.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [isSuccess, revision, results]
                properties:
                  isSuccess:
                    description: True if all comparisons held.
                    type: boolean
                  revision:
                    description: The revision of the write, or the current revision if nothing was written.
                    type: integer
                  results:
                    description: The result of each operation that ran, in order.
                    type: array
                    items: { $ref: "#/components/schemas/Result" }
        default: { $ref: "#/components/responses/Error" }
  /v1/watch/{key}:
    parameters:
      - $ref: "#/components/parameters/key"
      - $ref: "#/components/parameters/exactKey"
    get:
      operationId: watchKey
      summary: Watch a key, a directory or a prefix.
      description: |
        Streams server-sent events. Each event's data is a `Change`, and its id is the revision. If a client reconnects with
        the `Last-Event-ID` header, no event is lost or repeated. Before the node closes the stream, it sends an `end` event
        whose data is an `Error`.
      parameters:
        - $ref: "#/components/parameters/store"
        - name: recursive
          in: query
          description: Watch the key as a directory, with all its descendants.
          schema: { type: boolean, default: false }
        - name: prefix
          in: query
          description: Watch all keys that start with the given key.
          schema: { type: boolean, default: false }
        - name: initial
          in: query
          description: Send the current state first, as one change.
          schema: { type: boolean, default: false }
        - name: latest
          in: query
          description: Send the current state first, and then skip superseded changes.
          schema: { type: boolean, default: false }
        - name: previous
          in: query
          description: Include the previous value in each event.
          schema: { type: boolean, default: false }
        - name: only
          in: query
          description: Send only puts or only deletes.
          schema: { enum: [puts, deletes] }
        - name: from
          in: query
          description: The first revision to send. By default, the watch starts after the current revision.
          schema: { type: integer, minimum: 1 }
        - name: Last-Event-ID
          in: header
          description: The id of the last event received.
          schema: { type: string }
      responses:
        "200":
          description: The stream of changes, until either side closes it.
          content:
            text/event-stream:
              schema: { $ref: "#/components/schemas/Change" }
        "410":
          description: The revision has left the history. Use `initial`, or read the state and watch from the next revision.
          content:
            application/json:
              schema:
                allOf:
                  - $ref: "#/components/schemas/Error"
                  - type: object
                    required: [oldestRevision]
                    properties:
                      oldestRevision: { type: integer }
        default: { $ref: "#/components/responses/Error" }
  /v1/config/{namespace}:
    get:
      operationId: getRelease
      summary: Read the release that an instance should run.
      parameters:
        - name: namespace
          in: path
          required: true
          description: The namespace, which may contain slashes.
          schema: { type: string }
        - name: base
          in: query
          description: Namespaces whose settings this one overrides, as with `dt config exec --base`. The last one wins. Each needs a release.
          schema: { type: array, maxItems: 8, items: { type: string } }
        - name: format
          in: query
          description: The format of the response.
          schema: { type: string, enum: [json, yaml, toml, env, properties], default: json }
        - name: prefix
          in: query
          description: With `env`, the start of each variable name.
          schema: { type: string }
        - name: id
          in: query
          description: |
            The stable, unique id of the instance. The default is its address. With it, the instance appears in
            `dt config who`, with the release in `If-None-Match` or else the one that it receives.
          schema: { type: string }
        - name: address
          in: query
          description: The addresses of the instance. The default is the connection's, so set it behind a proxy.
          schema: { type: array, items: { type: string } }
        - name: label
          in: query
          description: The labels of the instance, each as `NAME=VALUE`.
          schema: { type: array, items: { type: string } }
        - name: waitMs
          in: query
          description: How long to wait while `If-None-Match` is current. An outdated instance gets its release even at the limit of long polls.
          schema: { type: integer, minimum: 0, maximum: 600000, default: 0 }
        - name: problem
          in: query
          description: Why the instance rejects the release in `If-None-Match`. Send it until the next release arrives.
          schema: { type: string }
        - name: allowStale
          in: query
          description: |
            Without a quorum, accept the last known release. The response then has the header `Dt-Stale`. It never replaces
            a release in `If-None-Match`, which may be newer; that request gets 304 or DT_HTTP_NO_QUORUM.
          schema: { type: boolean, default: false }
        - name: If-None-Match
          in: header
          description: The `ETag` of the last response.
          schema: { type: string }
      responses:
        "200":
          description: The values of the release.
          headers:
            ETag: { schema: { type: string } }
            Dt-Release: { schema: { type: integer } }
            Dt-Stale: { schema: { type: boolean } }
          content:
            application/json: {}
            application/yaml: {}
            application/toml: {}
            text/plain: {}
        "304":
          description: The release is unchanged.
        default: { $ref: "#/components/responses/Error" }
  /v1/spring/{application}/{profiles}:
    get:
      operationId: getSpringEnvironment
      summary: Read releases as a Spring Cloud Config environment.
      description: |
        A third path segment is Spring's label, which names a parent directory of the namespaces. In a name or label, `(_)`
        stands for `/`. `main` and `master` mean no label, unless that directory has the application or `application`.

        An application without a namespace gets the shared settings, or 404 if there are none. The caller must be allowed to
        read each of the application's sources that exists. The shared `application` namespaces are omitted if it may not
        read them. A stale response has the `state` "stale".
      parameters:
        - name: application
          in: path
          required: true
          description: Namespaces, separated by commas.
          schema: { type: string }
        - name: profiles
          in: path
          required: true
          description: Profiles, separated by commas.
          schema: { type: string }
        - name: Dt-Instance
          in: header
          description: The parameters `id`, `address`, `label` and `allowStale`, as a query string.
          schema: { type: string }
      responses:
        "200":
          description: The property sources, with the highest precedence first.
          content:
            application/json: {}
        default: { $ref: "#/components/responses/Error" }
components:
  parameters:
    store:
      name: store
      in: query
      description: "`config`, `etcd` or a group id. Transactions and leases need a store that is not flat."
      schema: { type: string, default: config }
    key:
      name: key
      in: path
      required: true
      description: Names separated by slashes.
      schema: { type: string }
      example: app/db/host
    exactKey:
      name: key
      in: query
      description: The key, if the path ends before it. Unlike in a path, no client or proxy resolves its segments `.` and `..`.
      schema: { type: string }
    revision:
      name: revision
      in: query
      description: Read the state at this revision instead of the current state.
      schema: { type: integer, minimum: 1 }
    minRevision:
      name: minRevision
      in: query
      description: The lowest revision that the response may reflect, such as that of your last write. Also applies with `stale`.
      schema: { type: integer, minimum: 0 }
    stale:
      name: stale
      in: query
      description: Read from the receiving node without a quorum. The result may be out of date.
      schema: { type: boolean, default: false }
  responses:
    History:
      description: The store keeps the last `revisions` revisions and those of the last `ageMs`, up to `bytes`.
      content:
        application/json:
          schema:
            type: object
            required: [oldestRevision, revisions, ageMs, bytes]
            properties:
              oldestRevision: { type: integer }
              revisions: { type: integer }
              ageMs: { type: integer }
              bytes: { type: integer }
    Written:
      description: The write is committed.
      content:
        application/json:
          schema:
            type: object
            additionalProperties: false
            required: [key, revision]
            properties:
              key: { type: string }
              revision:
                description: The revision of the write, or 0 if there was nothing to delete.
                type: integer
    Error:
      description: The request was rejected or failed. Branch on `code`.
      content: { application/json: { schema: { $ref: "#/components/schemas/Error" } } }
  schemas:
    Key:
      type: object
      additionalProperties: false
      required: [key, kind]
      properties:
        key: { type: string }
        kind: { enum: [value, directory] }
    Node:
      type: object
      additionalProperties: false
      required: [key, kind, createRevision, modRevision, version, createdAt, updatedAt]
      properties:
        key: { type: string }
        kind: { enum: [value, directory] }
        value:
          description: The value, if it is valid UTF-8.
          type: string
        valueBase64:
          description: The value in base64, if it is not valid UTF-8. A directory has neither this field nor `value`.
          type: string
          contentEncoding: base64
        createRevision: { type: integer }
        modRevision: { type: integer }
        version:
          description: The number of writes to the key, including its creation.
          type: integer
        createdAt: { type: string, format: date-time }
        updatedAt: { type: string, format: date-time }
        lease: { $ref: "#/components/schemas/Lease" }
    Change:
      type: object
      additionalProperties: false
      required: [kind, revision, events]
      properties:
        kind:
          description: Either the full state at the revision, or all changes made by that revision.
          enum: [state, events]
        revision: { type: integer }
        events:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [key, node]
            properties:
              key: { type: string }
              node:
                description: Null if the key was deleted.
                anyOf: [{ $ref: "#/components/schemas/Node" }, { type: "null" }]
              previous:
                description: Present with the `previous` parameter. Null if the key did not exist.
                anyOf: [{ $ref: "#/components/schemas/Node" }, { type: "null" }]
    Transaction:
      type: object
      additionalProperties: false
      properties:
        compare: { type: array, items: { $ref: "#/components/schemas/Comparison" } }
        success: { type: array, items: { $ref: "#/components/schemas/Operation" } }
        failure: { type: array, items: { $ref: "#/components/schemas/Operation" } }
    Comparison:
      description: |
        A condition on `key`, on all values with `prefix`, or on all values between `from` and `to`. Set exactly one of `exists`,
        `version`, `createRevision`, `modRevision`, `lease`, `value` and `valueBase64`.
      type: object
      additionalProperties: false
      properties:
        key: { type: string }
        prefix: { type: string }
        from: { type: string }
        to:
          description: The exclusive end of the range. If omitted, the range is unbounded.
          type: string
        is: { enum: ["=", "!=", "<", ">"], default: "=" }
        exists: { type: boolean }
        version: { type: integer }
        createRevision: { type: integer }
        modRevision: { type: integer }
        lease: { $ref: "#/components/schemas/Lease" }
        value: { type: string }
        valueBase64: { type: string, contentEncoding: base64 }
    Operation:
      oneOf:
        - type: object
          additionalProperties: false
          required: [op, key]
          properties:
            op: { const: put }
            key: { type: string }
            value:
              description: If both this field and `valueBase64` are omitted, the key keeps its value.
              type: string
            valueBase64: { type: string, contentEncoding: base64 }
            lease: { $ref: "#/components/schemas/Lease" }
            keepLease: { type: boolean, default: false }
            ifAbsent: { type: boolean, default: false }
            previous: { type: boolean, default: false }
        - type: object
          additionalProperties: false
          required: [op, key]
          properties:
            op: { const: mkdir }
            key: { type: string }
            lease: { $ref: "#/components/schemas/Lease" }
        - description: Selects keys by `key`, by `prefix`, or by `from` and an optional `to`, as in a `Comparison`.
          type: object
          additionalProperties: false
          required: [op]
          properties:
            op: { const: delete }
            key: { type: string }
            prefix: { type: string }
            from: { type: string }
            to: { type: string }
            recursive: { type: boolean, default: false }
            previous: { type: boolean, default: false }
        - type: object
          additionalProperties: false
          required: [op, key]
          properties:
            op: { const: get }
            key: { type: string }
        - type: object
          additionalProperties: false
          required: [op, range]
          properties:
            op: { const: list }
            range:
              oneOf:
                - type: object
                  additionalProperties: false
                  required: [directory]
                  properties:
                    directory: { type: string }
                    recursive: { type: boolean, default: false }
                - type: object
                  additionalProperties: false
                  required: [prefix]
                  properties:
                    prefix: { type: string }
                - type: object
                  additionalProperties: false
                  required: [from]
                  properties:
                    from: { type: string }
                    to: { type: string }
            limit: { type: integer, minimum: 1 }
            sortBy: { enum: [key, version, createRevision, modRevision, value], default: key }
            descending: { type: boolean, default: false }
            counted:
              description: Return the total number of matches in `count`, ignoring the limit.
              type: boolean
              default: false
        - description: A nested transaction, with the fields of a `Transaction`.
          type: object
          required: [op]
          properties:
            op: { const: txn }
    Result:
      description: The result of one operation. For a nested transaction, `results` has the results of its operations.
      type: object
      additionalProperties: false
      required: [op]
      properties:
        op: { enum: [put, mkdir, delete, get, list, txn] }
        isStored: { type: boolean }
        isMade: { type: boolean }
        count: { type: integer }
        previous:
          description: For a `put`, the previous node or null. For a `delete`, all deleted nodes.
          anyOf:
            - $ref: "#/components/schemas/Node"
            - type: array
              items: { $ref: "#/components/schemas/Node" }
            - type: "null"
        node:
          anyOf: [{ $ref: "#/components/schemas/Node" }, { type: "null" }]
        entries:
          type: array
          items: { $ref: "#/components/schemas/Node" }
        hasMore: { type: boolean }
        isSuccess: { type: boolean }
        results:
          type: array
          items: { type: object }
    Lease:
      description: A 64-bit lease id, as a decimal string.
      type: string
    Error:
      type: object
      required: [code, message, mayHaveExecuted]
      properties:
        code:
          description: A stable code, such as DT_KV_IS_DIRECTORY. See docs/reference/errors.md for the list.
          type: string
        message:
          description: A human-readable description.
          type: string
        mayHaveExecuted:
          description: If false, the request had no effect and never will. If true, the outcome is unknown.
          type: boolean
  securitySchemes:
    password: { type: http, scheme: basic }
    token: { type: http, scheme: bearer }
    certificate: { type: mutualTLS }
