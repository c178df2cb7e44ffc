openapi: 3.1.1
info:
  title: dt
  version: 1.0.0
  summary: The configuration tree over HTTP.
  description: |
    Every node with `http.api: true` answers for the whole cluster. docs/reference/http.md has examples.

    A key is names separated by slashes. In a path it follows the operation, such as `/v1/kv/app/db/host`; a slash
    between names may also be written `%2F`.

    Headers of each good answer, but for watches, say which member it comes from: `Dt-Cluster-Id` (with `%` as in a path),
    `Dt-Member-Id`, `Dt-Store-Revision`, that of the last write there, and `Dt-Raft-Term`.
  license:
    name: Apache-2.0
    identifier: Apache-2.0
servers:
  - url: http://127.0.0.1:9101
    description: A node's `http.listen`; https where the node has the section `tls`.
security:
  - {}
  - password: []
  - token: []
  - certificate: []
paths:
  /v1/kv/{key}:
    parameters:
      - $ref: "#/components/parameters/key"
    get:
      operationId: getKey
      summary: Read a key.
      parameters:
        - name: raw
          in: query
          description: Only the bytes of the value, as `application/octet-stream`.
          schema: { type: boolean, default: false }
        - $ref: "#/components/parameters/revision"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/minRevision"
      responses:
        "200":
          description: What is stored at the key.
          headers:
            Dt-Revision:
              description: The revision of the last write to the key, for `ifRevision`.
              schema: { type: integer }
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Node" }
            application/octet-stream: {}
        "404":
          description: Nothing is stored there.
          content: { application/json: { schema: { $ref: "#/components/schemas/Error" } } }
        default: { $ref: "#/components/responses/Error" }
    put:
      operationId: putKey
      summary: Store a value.
      parameters:
        - name: ifRevision
          in: query
          description: Store only if the key was last written by this revision; 0 for a key that holds nothing.
          schema: { type: integer, minimum: 0 }
      requestBody:
        description: The value, byte for byte, whatever the content type says.
        required: true
        content:
          "*/*": {}
      responses:
        "200": { $ref: "#/components/responses/Written" }
        "409":
          description: The key holds something else than `ifRevision` says, or the tree has no place for it.
          content:
            application/json:
              schema:
                allOf:
                  - $ref: "#/components/schemas/Error"
                  - type: object
                    properties:
                      modRevision:
                        description: The revision that the key has instead; 0 for nothing.
                        type: integer
        "413":
          description: The value is too large.
          content: { application/json: { schema: { $ref: "#/components/schemas/Error" } } }
        default: { $ref: "#/components/responses/Error" }
    delete:
      operationId: deleteKey
      summary: Delete a key, or an empty directory.
      parameters:
        - name: recursive
          in: query
          description: A directory with everything in it, as one write.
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
        description: Names separated by slashes; empty for the root.
        schema: { type: string }
        example: app/db
    get:
      operationId: listDirectory
      summary: Read a page of what is in a directory.
      parameters:
        - name: recursive
          in: query
          description: Everything below it, each directory before what is in it.
          schema: { type: boolean, default: false }
        - name: keysOnly
          in: query
          description: Only `key` and `kind` of each entry.
          schema: { type: boolean, default: false }
        - name: limit
          in: query
          description: Entries on the page, at most. By default as many as the node gives at once, 1000.
          schema: { type: integer, minimum: 0 }
        - name: startAfter
          in: query
          description: Begin behind this key, usually the last one of the page before.
          schema: { type: string }
        - $ref: "#/components/parameters/revision"
        - $ref: "#/components/parameters/stale"
        - $ref: "#/components/parameters/minRevision"
      responses:
        "200":
          description: A page; an empty one for a directory that is not there.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [revision, hasMore, entries]
                properties:
                  revision:
                    description: Of the tree that was read.
                    type: integer
                  hasMore:
                    description: Another page follows.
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
      summary: Grant a lease, for keys that go when it ends.
      parameters:
        - name: ttlMs
          in: query
          required: true
          description: Milliseconds that it lives without a renewal, from 1 second to 366 days.
          schema: { type: integer, minimum: 1000, maximum: 31622400000 }
      responses:
        "200":
          description: The lease is there.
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
      summary: Give a lease its whole time again.
      responses:
        "200":
          description: It lives on.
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
      summary: End a lease, and delete what was stored with it.
      responses:
        "200":
          description: It is gone.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [lease, revision]
                properties:
                  lease: { $ref: "#/components/schemas/Lease" }
                  revision:
                    description: Of the write that deleted its keys; 0 when it had none.
                    type: integer
        default: { $ref: "#/components/responses/Error" }
  /v1/txn:
    post:
      operationId: runTransaction
      summary: Change several keys at once, under conditions.
      description: |
        If everything in `compare` holds, `success` is carried out, else `failure`: as one write with one revision, or not at
        all. packages/kv/README.md says more.
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/Transaction" }
      responses:
        "200":
          description: It was carried out, whichever way the comparisons went.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [isSuccess, revision, results]
                properties:
                  isSuccess:
                    description: Everything in `compare` held.
                    type: boolean
                  revision:
                    description: Of the write; of the last one before when there was nothing to write.
                    type: integer
                  results:
                    description: Of each operation that was carried out, in their order.
                    type: array
                    items: { $ref: "#/components/schemas/Result" }
        default: { $ref: "#/components/responses/Error" }
  /v1/watch/{key}:
    parameters:
      - $ref: "#/components/parameters/key"
    get:
      operationId: watchKey
      summary: Follow the changes of a key, a directory or a prefix.
      description: |
        Server-sent events. The data of each is a `Change`, and its id the revision. A client that comes back with the
        header `Last-Event-ID`, as those of browsers do, misses nothing and gets nothing twice. An event `end` says in its
        data, an `Error`, why there will be no more.
      parameters:
        - name: recursive
          in: query
          description: The key as a directory, with everything below it.
          schema: { type: boolean, default: false }
        - name: prefix
          in: query
          description: Every key that begins with this text.
          schema: { type: boolean, default: false }
        - name: initial
          in: query
          description: First the state, as one change.
          schema: { type: boolean, default: false }
        - name: latest
          in: query
          description: Only the newest state of each key. Begins with the state.
          schema: { type: boolean, default: false }
        - name: previous
          in: query
          description: With each event what was there before.
          schema: { type: boolean, default: false }
        - name: only
          in: query
          description: Only what is stored, or only what is deleted.
          schema: { enum: [puts, deletes] }
        - name: from
          in: query
          description: The first revision that is wanted. By default what follows the request.
          schema: { type: integer, minimum: 1 }
        - name: Last-Event-ID
          in: header
          description: The id of the last event that has come.
          schema: { type: string }
      responses:
        "200":
          description: The changes, until one side ends it.
          content:
            text/event-stream:
              schema: { $ref: "#/components/schemas/Change" }
        "410":
          description: The history does not go back so far. Read the state, and watch from its revision + 1, or use `initial`.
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
components:
  parameters:
    key:
      name: key
      in: path
      required: true
      description: Names separated by slashes.
      schema: { type: string }
      example: app/db/host
    revision:
      name: revision
      in: query
      description: Answer what was there after this revision. By default what is there now.
      schema: { type: integer, minimum: 1 }
    minRevision:
      name: minRevision
      in: query
      description: A revision that the answer has to reflect, such as that of your own last write, also with `stale`.
      schema: { type: integer, minimum: 0 }
    stale:
      name: stale
      in: query
      description: Answer from what the next node has, without asking whether that is the latest.
      schema: { type: boolean, default: false }
  responses:
    Written:
      description: It is stored on a majority of the nodes.
      content:
        application/json:
          schema:
            type: object
            additionalProperties: false
            required: [key, revision]
            properties:
              key: { type: string }
              revision:
                description: Of the write; 0 when there was nothing to delete.
                type: integer
    Error:
      description: Refused or failed. Decide by `code`.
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
          description: The value, where its bytes are UTF-8.
          type: string
        valueBase64:
          description: The value in base64, where its bytes are no UTF-8. A value has this or `value`, a directory none.
          type: string
          contentEncoding: base64
        createRevision: { type: integer }
        modRevision: { type: integer }
        version:
          description: Writes since the creation, the first one included.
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
          description: The whole state at the revision, or everything that the write with this revision has changed.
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
                description: Null when the key was deleted.
                anyOf: [{ $ref: "#/components/schemas/Node" }, { type: "null" }]
              previous:
                description: With the parameter `previous`. Null when nothing was there.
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
        What has to hold of `key`, or of every value whose key begins with `prefix` or is between `from` and `to`: one of the
        fields from `exists` on.
      type: object
      additionalProperties: false
      properties:
        key: { type: string }
        prefix: { type: string }
        from: { type: string }
        to:
          description: It is not meant itself. Without it `from` has no end.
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
              description: Without it and `valueBase64` the key keeps its value.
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
        - description: With `key`, `prefix`, or `from` and perhaps `to`, as in a `Comparison`.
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
              description: Tell in `count` how many there are without the limit.
              type: boolean
              default: false
        - description: A transaction inside of the other one, with the fields of a `Transaction`.
          type: object
          required: [op]
          properties:
            op: { const: txn }
    Result:
      description: Of a `txn`, `results` has those of its operations.
      type: object
      additionalProperties: false
      required: [op]
      properties:
        op: { enum: [put, mkdir, delete, get, list, txn] }
        isStored: { type: boolean }
        isMade: { type: boolean }
        count: { type: integer }
        previous:
          description: What was there before, of a `put` a node or null, of a `delete` all that it has deleted.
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
      description: An id of 64 bits, in digits.
      type: string
    Error:
      type: object
      required: [code, message, mayHaveExecuted]
      properties:
        code:
          description: Such as DT_KV_IS_DIRECTORY. docs/reference/http.md says which there are.
          type: string
        message:
          description: For people.
          type: string
        mayHaveExecuted:
          description: False promises that nothing was changed and nothing will be. True leaves it open.
          type: boolean
  securitySchemes:
    password: { type: http, scheme: basic }
    token: { type: http, scheme: bearer }
    certificate: { type: mutualTLS }
