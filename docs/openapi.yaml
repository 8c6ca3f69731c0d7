# Generated from src/http/routes.c by tests/unit/http/openapi.c. Do not edit.
openapi: 3.1.0
info:
  title: Herald
  version: "1"
  license: {name: Apache-2.0, identifier: Apache-2.0}
  description: >-
    The HTTP API for users (identities), sessions, groups, messages
    (activities), settings and the change feed. Every GET route also
    supports HEAD, and every path supports OPTIONS. Every response has
    the server's version in the header Herald-Version. For guides, see
    api.md, authentication.md, accounts.md and messaging.md in docs/develop.
servers:
  - url: http://127.0.0.1:3781
paths:
  /v1/identities:
    post:
      operationId: createIdentity
      tags: [identities]
      summary: Create a user
      description: >-
        Creates a user account. If the account has no password, only an admin can change it later. `signup` or `proof` replaces all credentials, and the status is 202 if an admin must approve.
      security: [{}, {session: []}, {admin: []}]
      parameters:
        - name: Idempotency-Key
          in: header
          schema: {type: string, minLength: 1, maxLength: 255}
          description: "Makes retries safe. For one day, repeating the request with the same key returns the original response and does not apply the change again."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewIdentity'}
            example: {login: alice, name: Alice Smith, password: correct horse battery}
      responses:
        "201":
          description: Created.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Identity'}
              example: {uuid: 3f2b8c1e-7a54-4d09-9b6e-2c81d5f0a437, login: alice, name: Alice Smith, created_at: '2026-01-31T09:30:00.000Z', modified_at: '2026-01-31T09:30:00.000Z', created_from: 192.0.2.10}
        "202":
          description: Accepted.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/SignupReceipt'}
              example: {id: 019c1364-1b2c-7e4f-a1d0-6c2e9b7d5f18, login: alice}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    get:
      operationId: listIdentities
      tags: [identities]
      summary: List or search users
      description: >-
        Returns a page of the users who match all given filters. With `app`, `group`, `inactive`, `without`, `disabled`, `admin`, `guest`, `connected`, `lapsed` or `order`, a page can be short or empty although `next` is not null. With `login`, returns that one user instead of a page. A token with the scope `act-as` can only look up its own users with `login`.
      security: [{}, {account: []}, {session: []}, {admin: []}, {accessToken: []}, {scopedToken: [act-as]}]
      parameters:
        - name: app
          in: query
          schema: {type: string}
          description: "Return only the users who can open the application with this name. Admins only."
        - name: group
          in: query
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "Return only the members of this group. Admins only."
        - name: inactive
          in: query
          schema: {type: string, example: 90d}
          description: "Return only users with no recorded activity today or in this many days before, such as `90d`. Admins only."
        - name: without
          in: query
          schema: {type: string}
          description: "Return only users who have none of the listed things: `password`, `second_factor` or `activity`, separated by commas. A connected user does not lack a password. Admins only."
        - name: order
          in: query
          schema: {type: string, enum: [created, login]}
          description: "Sort by the time of creation, which is the default, or by login, ignoring case. Admins only."
        - name: activity
          in: query
          schema: {type: boolean, default: false}
          description: "Include the user's last activity and second factors. Admins only."
        - name: disabled
          in: query
          schema: {type: boolean}
          description: "Return only the disabled users, or with `false` only the enabled users. Admins only."
        - name: admin
          in: query
          schema: {type: boolean}
          description: "Return only the admins, or with `false` only the other users. Admins only."
        - name: guest
          in: query
          schema: {type: boolean}
          description: "Admins only. A list has only the guests, or with `false` only the other users. An approval creates a guest."
        - name: connected
          in: query
          schema: {type: boolean}
          description: "Return only the users who are connected to the provider, or with `false` the others. Admins only."
        - name: lapsed
          in: query
          schema: {type: boolean}
          description: "Return only the lapsed users, or with `false` the others. A lapsed user is also disabled. Admins only."
        - name: begins
          in: query
          schema: {type: string}
          description: "Search by prefix of the login or of words in the full name, ignoring case, accents and width. For admins who list accounts, three or more characters also match any part of an e-mail address."
        - name: email
          in: query
          schema: {type: string}
          description: "Return the users with this e-mail address, verified or not. Admins only."
        - name: groups
          in: query
          schema: {type: boolean, default: false}
          description: "Include the groups of each user. Admins only."
        - name: has_password
          in: query
          schema: {type: boolean, default: false}
          description: "Include whether the user has a password. Admins only."
        - name: login
          in: query
          schema: {type: string}
          description: "Return only the user with this login, ignoring case. Your own verified e-mail address also matches."
        - name: limit
          in: query
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
          description: "The maximum number of items in a page."
        - name: after
          in: query
          schema: {type: string}
          description: "The `next` value of the previous response."
        - name: secrets
          in: query
          schema: {type: boolean, default: false}
          description: "Include password hashes, for migration to another server. Requires an admin token."
        - name: If-None-Match
          in: header
          schema: {type: string}
          description: "On GET, an ETag: the response is 304 if it still matches. On PUT, `*`: the write succeeds only if the setting does not exist."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/IdentityOrPage'}
              example: {identities: [{uuid: 3f2b8c1e-7a54-4d09-9b6e-2c81d5f0a437, login: alice, name: Alice Smith, created_at: '2026-01-31T09:30:00.000Z', modified_at: '2026-01-31T09:30:00.000Z', created_from: 192.0.2.10}], next: null}
        "304":
          description: Not Modified.
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/import:
    post:
      operationId: importPeople
      tags: [identities]
      summary: Import users from a file
      description: >-
        Creates users and their groups from a file in any format that `herald user import` reads. Existing users are added to the groups that the file lists, and change further only with `update`. Each request works for about a second. Send the same file again with `after` until `next` is null.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: file
          in: query
          schema: {type: string}
          description: "The file name. Its extension selects the format; the default is CSV."
        - name: columns
          in: query
          schema: {type: string}
          description: "Maps fields to columns, such as `login=Email,name=Full name`."
        - name: encoding
          in: query
          schema: {type: string}
          description: "The encoding of the file if it is not UTF-8 and has no byte order mark, such as `windows-1252`."
        - name: update
          in: query
          schema: {type: boolean, default: false}
          description: "Update the groups, status and empty fields of existing users, like `herald user import --update`. Only a line with the account's UUID replaces a name or an e-mail address."
        - name: replace_groups
          in: query
          schema: {type: boolean, default: false}
          description: "Like `update`, and listed users leave every group that is not on their line."
        - name: allow_self_registered
          in: query
          schema: {type: boolean, default: false}
          description: "Accept lines that give a self-registered account access to an application."
        - name: verified
          in: query
          schema: {type: boolean, default: false}
          description: "Mark the e-mail addresses as verified, unless the file says otherwise or another user has already verified them."
        - name: preview
          in: query
          schema: {type: boolean, default: false}
          description: "Report what the import would do, without changing anything."
        - name: moves
          in: query
          schema: {type: boolean, default: false}
          description: "In the preview of an update, count the `missing` users, and add a note with the code `rare_move` for each user whose move between groups is rare. The manual defines that in `docs/admin/importing.md`."
        - name: after
          in: query
          schema: {type: string}
          description: "The `next` value of the previous response."
        - {name: codes, in: query, deprecated: true, schema: {type: boolean}, description: It has no effect.}
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      requestBody:
        required: true
        content:
          application/octet-stream:
            schema: {type: string}
            example: "login,name\nalice,Alice Smith\n"
      responses:
        "200":
          description: OK.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Import'}
              example: {separator: ',', columns: [{name: login, is: login}, {name: name, is: name}], first: [{login: alice, name: Alice Smith, email: '', groups: [], password: false}], made: 1, present: 0, refused: 0, no_password: 1, lines: [], next: null}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/identities/{uuid}:
    get:
      operationId: getIdentity
      tags: [identities]
      summary: Get a user
      description: >-
        Returns one user account.
      security: [{}, {account: []}, {session: []}, {admin: []}, {accessToken: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: groups
          in: query
          schema: {type: boolean, default: false}
          description: "Include the groups of each user. Admins only."
        - name: has_password
          in: query
          schema: {type: boolean, default: false}
          description: "Include whether the user has a password. Admins only."
        - name: activity
          in: query
          schema: {type: boolean, default: false}
          description: "Include the user's last activity and second factors. Admins only."
        - name: If-None-Match
          in: header
          schema: {type: string}
          description: "On GET, an ETag: the response is 304 if it still matches. On PUT, `*`: the write succeeds only if the setting does not exist."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Identity'}
              example: {uuid: 3f2b8c1e-7a54-4d09-9b6e-2c81d5f0a437, login: alice, name: Alice Smith, created_at: '2026-01-31T09:30:00.000Z', modified_at: '2026-01-31T09:30:00.000Z', created_from: 192.0.2.10}
        "304":
          description: Not Modified.
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    patch:
      operationId: modifyIdentity
      tags: [identities]
      summary: Update a user
      description: >-
        Updates the fields that the body contains. Changing the login or password, or disabling the account, ends the user's open sessions.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: If-Match
          in: header
          schema: {type: string}
          description: "One or more ETags. The request fails with 412 unless the current version matches."
        - name: Idempotency-Key
          in: header
          schema: {type: string, minLength: 1, maxLength: 255}
          description: "Makes retries safe. For one day, repeating the request with the same key returns the original response and does not apply the change again."
        - name: Herald-Notify
          in: header
          schema: {type: boolean}
          description: "With `false`, which only admins may send, the user gets no security notice unless the user is an admin."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/IdentityPatch'}
            example: {name: Alice Smith}
          application/merge-patch+json:
            schema: {$ref: '#/components/schemas/IdentityPatch'}
      responses:
        "200":
          description: OK.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Identity'}
              example: {uuid: 3f2b8c1e-7a54-4d09-9b6e-2c81d5f0a437, login: alice, name: Alice Smith, created_at: '2026-01-31T09:30:00.000Z', modified_at: '2026-01-31T09:30:00.000Z', created_from: 192.0.2.10}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "412":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    delete:
      operationId: deleteIdentity
      tags: [identities]
      summary: Delete a user
      description: >-
        Deletes the account and ends its open sessions. The login becomes available again, unless an application exists.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: If-Match
          in: header
          schema: {type: string}
          description: "One or more ETags. The request fails with 412 unless the current version matches."
        - name: Idempotency-Key
          in: header
          schema: {type: string, minLength: 1, maxLength: 255}
          description: "Makes retries safe. For one day, repeating the request with the same key returns the original response and does not apply the change again."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "412":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/identities/{uuid}/groups:
    get:
      operationId: listGroupsOf
      tags: [groups]
      summary: List a user's groups
      description: >-
        Returns a page of the groups that the user belongs to, in order of group creation.
      security: [{account: []}, {session: []}, {admin: []}, {accessToken: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: limit
          in: query
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
          description: "The maximum number of items in a page."
        - name: after
          in: query
          schema: {type: string}
          description: "The `next` value of the previous response."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/GroupPage'}
              example: {groups: [{uuid: 9d41e6a0-52c3-4b7f-8e15-6a0f3c9b72d8, name: support, members: 1, created_at: '2026-01-31T09:30:00.000Z', modified_at: '2026-01-31T09:30:00.000Z'}], next: null}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/sessions:
    post:
      operationId: signIn
      tags: [sessions]
      summary: Sign in
      description: >-
        Signs in from a browser and sets the session cookie that authenticates later requests. The session of the cookie that it overwrites ends. If the user has an authenticator app and `code` is missing, the response is 401 `code_required`. A suspended `passkey` gets 401 `password_required`, until it is sent together with `password`. The correct password of a sign-up that awaits approval gets 401 with the `field` `login`.
      security: []
      parameters:
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/SignIn'}
            example: {login: alice, password: correct horse battery}
      responses:
        "201":
          description: Created.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Session'}
              example: {uuid: 3f2b8c1e-7a54-4d09-9b6e-2c81d5f0a437, login: alice, admin: false, until: '2026-01-31T21:30:00.000Z'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/sessions/self:
    get:
      operationId: getSession
      tags: [sessions]
      summary: Get the current session
      description: >-
        Returns the user that the session cookie belongs to.
      security: [{session: []}]
      parameters:
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Session'}
              example: {uuid: 3f2b8c1e-7a54-4d09-9b6e-2c81d5f0a437, login: alice, admin: false, until: '2026-01-31T21:30:00.000Z'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    delete:
      operationId: signOut
      tags: [sessions]
      summary: Sign out
      description: >-
        Ends the session that the cookie belongs to. If the server cannot store that yet, it responds with 503 `sign_out_pending` and still deletes the cookie.
      security: [{session: []}]
      parameters:
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/identities/{uuid}/links:
    post:
      operationId: makeLink
      tags: [sessions]
      summary: Create a password reset link
      description: >-
        Creates a URL at which the user can set a password. The link works once and expires after 7 days.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "201":
          description: Created.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Link'}
              example: {address: 'https://chat.example.org/#link=TOKEN', until: '2026-02-07T09:30:00.000Z'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/identities/{uuid}/sessions:
    get:
      operationId: listSessions
      tags: [sessions]
      summary: List a user's sessions
      description: >-
        Returns the user's browser sessions. A user has at most 20 sessions.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Sessions'}
              example: {sessions: [{id: c7a90b35-1e68-4f2d-a4c7-58e3b1d60f92, client: 'Firefox, Linux', address: 192.0.2.10, since: '2026-01-31T09:30:00.000Z', until: '2026-01-31T21:30:00.000Z', self: true}]}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    delete:
      operationId: endSessions
      tags: [sessions]
      summary: End a user's other sessions
      description: >-
        Ends all sessions of the user, except the session that sends this request.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/identities/{uuid}/sessions/{session}:
    delete:
      operationId: endSession
      tags: [sessions]
      summary: End a session
      description: >-
        Ends one session of the user.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: session
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The `id` of the session."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/groups:
    post:
      operationId: createGroup
      tags: [groups]
      summary: Create a group
      description: >-
        Creates a group, which is also a room for messages.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: Idempotency-Key
          in: header
          schema: {type: string, minLength: 1, maxLength: 255}
          description: "Makes retries safe. For one day, repeating the request with the same key returns the original response and does not apply the change again."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewGroup'}
            example: {name: support}
      responses:
        "201":
          description: Created.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Group'}
              example: {uuid: 9d41e6a0-52c3-4b7f-8e15-6a0f3c9b72d8, name: support, members: 1, created_at: '2026-01-31T09:30:00.000Z', modified_at: '2026-01-31T09:30:00.000Z'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    get:
      operationId: listGroups
      tags: [groups]
      summary: List groups
      description: >-
        Returns a page of groups. Admins see all groups, and other users see the groups that they belong to. With `name`, returns that one group instead of a page.
      security: [{account: []}, {session: []}, {admin: []}, {accessToken: []}]
      parameters:
        - name: name
          in: query
          schema: {type: string}
          description: "Return only the group with this name, ignoring case."
        - name: limit
          in: query
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
          description: "The maximum number of items in a page."
        - name: after
          in: query
          schema: {type: string}
          description: "The `next` value of the previous response."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/GroupOrPage'}
              example: {groups: [{uuid: 9d41e6a0-52c3-4b7f-8e15-6a0f3c9b72d8, name: support, members: 1, created_at: '2026-01-31T09:30:00.000Z', modified_at: '2026-01-31T09:30:00.000Z'}], next: null}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/groups/{uuid}:
    get:
      operationId: getGroup
      tags: [groups]
      summary: Get a group
      description: >-
        Returns one group. Only its members and admins can read it. Admins can also read General.
      security: [{account: []}, {session: []}, {admin: []}, {accessToken: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Group'}
              example: {uuid: 9d41e6a0-52c3-4b7f-8e15-6a0f3c9b72d8, name: support, members: 1, created_at: '2026-01-31T09:30:00.000Z', modified_at: '2026-01-31T09:30:00.000Z'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    patch:
      operationId: modifyGroup
      tags: [groups]
      summary: Update a group
      description: >-
        Updates the fields that the body contains. General accepts only `speakers`.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: If-Match
          in: header
          schema: {type: string}
          description: "One or more ETags. The request fails with 412 unless the current version matches."
        - name: Idempotency-Key
          in: header
          schema: {type: string, minLength: 1, maxLength: 255}
          description: "Makes retries safe. For one day, repeating the request with the same key returns the original response and does not apply the change again."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/GroupPatch'}
            example: {name: support}
          application/merge-patch+json:
            schema: {$ref: '#/components/schemas/GroupPatch'}
      responses:
        "200":
          description: OK.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Group'}
              example: {uuid: 9d41e6a0-52c3-4b7f-8e15-6a0f3c9b72d8, name: support, members: 1, created_at: '2026-01-31T09:30:00.000Z', modified_at: '2026-01-31T09:30:00.000Z'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "412":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    delete:
      operationId: deleteGroup
      tags: [groups]
      summary: Delete a group
      description: >-
        Deletes the group. The accounts of its members are not deleted.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: If-Match
          in: header
          schema: {type: string}
          description: "One or more ETags. The request fails with 412 unless the current version matches."
        - name: Idempotency-Key
          in: header
          schema: {type: string, minLength: 1, maxLength: 255}
          description: "Makes retries safe. For one day, repeating the request with the same key returns the original response and does not apply the change again."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "412":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/groups/{uuid}/members:
    get:
      operationId: listMembers
      tags: [groups]
      summary: List group members
      description: >-
        Returns a page of members in the order in which they joined. Only members and admins can read the list.
      security: [{account: []}, {session: []}, {admin: []}, {accessToken: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: limit
          in: query
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
          description: "The maximum number of items in a page."
        - name: after
          in: query
          schema: {type: string}
          description: "The `next` value of the previous response."
        - name: flagged
          in: query
          schema: {type: boolean, default: false}
          description: "Return only moderators and muted members."
        - name: online
          in: query
          schema: {oneOf: [{type: boolean}, {type: string, enum: [here]}], default: false}
          description: "`true` returns only members who subscribe to any room right now, and `here` only those who subscribe to this room. A page may be short while `next` is set."
        - name: begins
          in: query
          schema: {type: string}
          description: "Search by prefix of the login or of words in the full name, ignoring case, accents and width. For admins who list accounts, three or more characters also match any part of an e-mail address."
        - name: users
          in: query
          schema: {type: string}
          description: "Return only these members, in one page: up to 100 logins or UUIDs, separated by spaces."
        - name: details
          in: query
          schema: {type: boolean, default: false}
          description: "Add the fields `online` and `position`. Only members of the room can request them."
        - name: guests
          in: query
          schema: {type: boolean, default: false}
          description: "In General, `begins` and `users` also find the enabled guests, who are not its members."
        - {name: status, in: query, deprecated: true, schema: {type: boolean}, description: It has no effect.}
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/MemberPage'}
              example: {members: [{uuid: 3f2b8c1e-7a54-4d09-9b6e-2c81d5f0a437, login: alice, name: Alice Smith}], next: null}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/groups/{uuid}/members/{member}:
    put:
      operationId: putMember
      tags: [groups]
      summary: Add or mute a group member
      description: >-
        Adds a user to the group, or changes a member's flags. A moderator can only mute and unmute. The UUID of General is accepted too.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: member
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user."
        - name: Idempotency-Key
          in: header
          schema: {type: string, minLength: 1, maxLength: 255}
          description: "Makes retries safe. For one day, repeating the request with the same key returns the original response and does not apply the change again."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Membership'}
            example: {muted: false}
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    delete:
      operationId: deleteMember
      tags: [groups]
      summary: Remove a group member
      description: >-
        Removes a user from the group.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: member
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user."
        - name: Idempotency-Key
          in: header
          schema: {type: string, minLength: 1, maxLength: 255}
          description: "Makes retries safe. For one day, repeating the request with the same key returns the original response and does not apply the change again."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/activities:
    post:
      operationId: postActivity
      tags: [activities]
      summary: Publish a message
      description: >-
        Publishes a message (an activity) to the public stream, with `to` to a room, or with `with` to one user. The server sets `authenticated_user` to the sender's login. The response to a room message follows its commit. Without an `Idempotency-Key`, status 500 means that the message may have been stored. An admin token can publish only with `as`.
      security: [{account: []}, {session: []}, {admin: []}, {accessToken: []}, {scopedToken: [act-as]}]
      parameters:
        - name: to
          in: query
          schema: {type: string}
          description: "A room: the name or UUID of a group, or `@general`."
        - name: with
          in: query
          schema: {type: string}
          description: "The login or UUID of the other user of a direct conversation."
        - name: as
          in: query
          schema: {type: string}
          description: "The login or UUID of the user for whom an admin token publishes."
        - name: files
          in: query
          schema: {type: string}
          description: "The IDs of up to 20 complete, unattached files of the author, separated by commas. The message must go to a room that keeps history. Needs the feature `files` in `GET /v1/features`."
        - name: thread
          in: query
          schema: {type: integer, format: int64, minimum: 1}
          description: "Selects a thread of the room by the ID of its root or of a reply."
        - name: in_room
          in: query
          schema: {type: boolean, default: false}
          description: "Puts a reply into the room's timeline too. It needs `thread`."
        - name: Idempotency-Key
          in: header
          schema: {type: string, minLength: 1, maxLength: 255}
          description: "Makes retries safe. For one day, repeating the request with the same key returns the original response and does not apply the change again."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Activity'}
            example: {type: Note, content: Hello}
          application/activity+json:
            schema: {$ref: '#/components/schemas/Activity'}
          application/ld+json:
            schema: {$ref: '#/components/schemas/Activity'}
      responses:
        "202":
          description: Accepted.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Accepted'}
              example: {authenticated_user: alice}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "500":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
        "507":
          $ref: '#/components/responses/Problem'
    get:
      operationId: hearActivities
      tags: [activities]
      summary: Subscribe to messages (SSE)
      description: >-
        Streams messages as Server-Sent Events. To resume, reconnect to any server of the federation tree with the `id` of the last event. The server then sends the missed messages and reports those that it no longer has. `since` also accepts a duration, such as `5m`. For rooms, it accepts the `id` of a stored message, or `start` for the whole history. An idle stream gets a comment line every 15 seconds.
      security: [{}, {account: []}, {session: []}, {admin: []}, {accessToken: []}]
      parameters:
        - name: since
          in: query
          schema: {type: string}
          description: "Return only data after this position: the `id` of the last event received or, for the load history, the time of the last step."
        - name: last
          in: query
          schema: {type: integer, format: int64, minimum: 0, default: 0}
          description: "Start with this many of the most recent messages. Applies only without `since`."
        - name: rooms
          in: query
          schema: {enum: [true, false, all], default: false}
          description: "With `true`, also receive the messages of the user's groups. `all` adds General, user rooms and direct messages."
        - name: to
          in: query
          schema: {type: string}
          description: "A room: the name or UUID of a group, or `@general`."
        - name: with
          in: query
          schema: {type: string}
          description: "The login or UUID of the other user of a direct conversation."
        - name: events
          in: query
          schema: {type: string}
          description: "Further events for a subscription to rooms, separated by commas. They are `updated`, `typing`, `threads`, `habits`, `presence`, `members`, and `details`, which replaces the last two."
        - name: heartbeat
          in: query
          schema: {type: integer, minimum: 1, maximum: 60}
          description: "The server sends a heartbeat that scripts can see after this many seconds of silence."
        - name: lastEventId
          in: query
          schema: {type: string}
          description: "The same as the `Last-Event-ID` header, for scripts that cannot set headers."
        - name: Last-Event-ID
          in: header
          schema: {type: string}
          description: "The same as `since`, and takes precedence over it. Browsers send it when they reconnect."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            text/event-stream:
              schema: {type: string}
              x-events: {$ref: '#/components/schemas/MessageEvents'}
              example: "id: CURSOR\ndata: {\"activity\":{\"type\":\"Note\",\"content\":\"Hello\",\"authenticated_user\":\"alice\"},\"at\":1769851800000,\"name\":[\"east\",5]}\n\n"
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/activities/{origin}/{number}:
    put:
      operationId: editActivity
      tags: [activities]
      summary: Edit a room message
      description: >-
        Replaces the activity of a stored room message. Only its author can edit it. The room's subscribers receive the new activity.
      security: [{account: []}, {session: []}, {accessToken: []}]
      parameters:
        - name: origin
          in: path
          required: true
          schema: {type: string}
          description: "The first part of the message ID (`name`), which identifies the server."
        - name: number
          in: path
          required: true
          schema: {type: integer, format: int64, minimum: 1}
          description: "The second part of the message ID (`name`), a sequence number."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Activity'}
            example: {type: Note, content: Hello}
          application/activity+json:
            schema: {$ref: '#/components/schemas/Activity'}
          application/ld+json:
            schema: {$ref: '#/components/schemas/Activity'}
      responses:
        "204":
          description: No Content.
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
        "507":
          $ref: '#/components/responses/Problem'
    delete:
      operationId: deleteActivity
      tags: [activities]
      summary: Delete a message
      description: >-
        Deletes a message by its ID, which subscribers receive as `name`. The sender, an admin or a moderator of its room can delete it, on the server where it was published or on any node of that server's cluster. Subscribers that received the message are notified, and later subscribers do not receive it.
      security: [{account: []}, {session: []}, {admin: []}, {accessToken: []}]
      parameters:
        - name: origin
          in: path
          required: true
          schema: {type: string}
          description: "The first part of the message ID (`name`), which identifies the server."
        - name: number
          in: path
          required: true
          schema: {type: integer, format: int64, minimum: 1}
          description: "The second part of the message ID (`name`), a sequence number."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "204":
          description: No Content.
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/stream:
    get:
      operationId: openStream
      tags: [activities]
      summary: Open a WebSocket
      description: >-
        Opens a WebSocket on which each text message is one line of the client protocol. The client receives messages with cursors for resuming, and can publish with `ACTIVITY_MESSAGE` without a `secret` field.
      security: [{}, {account: []}, {session: []}, {admin: []}, {accessToken: []}]
      parameters:
        - name: since
          in: query
          schema: {type: string}
          description: "Return only data after this position: the `id` of the last event received or, for the load history, the time of the last step."
        - name: last
          in: query
          schema: {type: integer, format: int64, minimum: 0, default: 0}
          description: "Start with this many of the most recent messages. Applies only without `since`."
        - name: rooms
          in: query
          schema: {enum: [true, false, all], default: false}
          description: "With `true`, also receive the messages of the user's groups. `all` adds General, user rooms and direct messages."
        - name: to
          in: query
          schema: {type: string}
          description: "A room: the name or UUID of a group, or `@general`."
        - name: with
          in: query
          schema: {type: string}
          description: "The login or UUID of the other user of a direct conversation."
        - name: events
          in: query
          schema: {type: string}
          description: "Further events for a subscription to rooms, separated by commas. They are `updated`, `typing`, `threads`, `habits`, `presence`, `members`, and `details`, which replaces the last two."
        - name: heartbeat
          in: query
          schema: {type: integer, minimum: 1, maximum: 60}
          description: "The server sends a heartbeat that scripts can see after this many seconds of silence."
        - name: lastEventId
          in: query
          schema: {type: string}
          description: "The same as the `Last-Event-ID` header, for scripts that cannot set headers."
        - name: Last-Event-ID
          in: header
          schema: {type: string}
          description: "The same as `since`, and takes precedence over it. Browsers send it when they reconnect."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "101":
          description: Switching Protocols.
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "426":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/settings:
    get:
      operationId: listSettings
      tags: [settings]
      summary: List settings
      description: >-
        Returns a page of the settings whose keys start with `prefix`, sorted bytewise by key. Values are not included.
      security: [{}, {account: []}, {session: []}, {admin: []}]
      parameters:
        - name: prefix
          in: query
          schema: {type: string}
          description: "Return only keys that start with this prefix."
        - name: limit
          in: query
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
          description: "The maximum number of items in a page."
        - name: after
          in: query
          schema: {type: string}
          description: "The `next` value of the previous response."
        - {name: in_force, in: query, deprecated: true, schema: {type: boolean}, description: It has no effect.}
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/SettingPage'}
              example: {settings: [{key: app/theme, version: 1, size: 4, modified_at: '2026-01-31T09:30:00.000Z'}], next: null}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/settings/{key}:
    get:
      operationId: getSetting
      tags: [settings]
      summary: Get a setting
      description: >-
        Returns the value of the setting exactly as it was stored.
      security: [{}, {account: []}, {session: []}, {admin: []}]
      parameters:
        - name: key
          in: path
          required: true
          schema: {type: string, maxLength: 255}
          description: "The key of the setting: 1 to 255 printable ASCII characters without spaces. Slashes need no escaping."
        - name: If-None-Match
          in: header
          schema: {type: string}
          description: "On GET, an ETag: the response is 304 if it still matches. On PUT, `*`: the write succeeds only if the setting does not exist."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/octet-stream:
              schema: {type: string}
              example: dark
        "304":
          description: Not Modified.
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    put:
      operationId: putSetting
      tags: [settings]
      summary: Create or replace a setting
      description: >-
        Creates (201) or replaces (200) a setting. With `If-Match`, the write succeeds only if the setting has that version. With `If-None-Match: *`, it succeeds only if the setting does not exist.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: key
          in: path
          required: true
          schema: {type: string, maxLength: 255}
          description: "The key of the setting: 1 to 255 printable ASCII characters without spaces. Slashes need no escaping."
        - name: If-Match
          in: header
          schema: {type: string}
          description: "One or more ETags. The request fails with 412 unless the current version matches."
        - name: If-None-Match
          in: header
          schema: {type: string}
          description: "On GET, an ETag: the response is 304 if it still matches. On PUT, `*`: the write succeeds only if the setting does not exist."
        - name: Idempotency-Key
          in: header
          schema: {type: string, minLength: 1, maxLength: 255}
          description: "Makes retries safe. For one day, repeating the request with the same key returns the original response and does not apply the change again."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      requestBody:
        required: true
        content:
          application/octet-stream:
            schema: {type: string}
            example: dark
      responses:
        "200":
          description: OK.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Setting'}
              example: {key: app/theme, version: 1, size: 4, modified_at: '2026-01-31T09:30:00.000Z'}
        "201":
          description: Created.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Setting'}
              example: {key: app/theme, version: 1, size: 4, modified_at: '2026-01-31T09:30:00.000Z'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "412":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    delete:
      operationId: deleteSetting
      tags: [settings]
      summary: Delete a setting
      description: >-
        Deletes the setting and its value.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: key
          in: path
          required: true
          schema: {type: string, maxLength: 255}
          description: "The key of the setting: 1 to 255 printable ASCII characters without spaces. Slashes need no escaping."
        - name: If-Match
          in: header
          schema: {type: string}
          description: "One or more ETags. The request fails with 412 unless the current version matches."
        - name: Idempotency-Key
          in: header
          schema: {type: string, minLength: 1, maxLength: 255}
          description: "Makes retries safe. For one day, repeating the request with the same key returns the original response and does not apply the change again."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "412":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/changes:
    get:
      operationId: followChanges
      tags: [changes]
      summary: Follow the change feed (SSE)
      description: >-
        Streams database changes as Server-Sent Events, starting after the revision in `since` or `Last-Event-ID`. Without either, only new changes are sent. Events contain no passwords or setting values. An idle stream gets a comment line every 15 seconds.
      security: [{}, {account: []}, {session: []}, {admin: []}]
      parameters:
        - name: since
          in: query
          schema: {type: string}
          description: "Return only data after this position: the `id` of the last event received or, for the load history, the time of the last step."
        - name: lastEventId
          in: query
          schema: {type: string}
          description: "The same as the `Last-Event-ID` header, for scripts that cannot set headers."
        - name: Last-Event-ID
          in: header
          schema: {type: string}
          description: "The same as `since`, and takes precedence over it. Browsers send it when they reconnect."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            text/event-stream:
              schema: {type: string}
              x-events: {$ref: '#/components/schemas/ChangeEvents'}
              example: "id: 1.42\nevent: setting_put\ndata: {\"clock\":\"1.42\",\"kind\":\"setting_put\",\"at\":\"2026-01-31T09:30:00.000Z\",\"key\":\"app/theme\"}\n\n"
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "410":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /openapi.yaml:
    get:
      operationId: document
      tags: [health]
      summary: Get the OpenAPI document
      description: >-
        Returns this document.
      security: []
      responses:
        "200":
          description: OK.
          content:
            application/yaml:
              schema: {type: string}
              example: "openapi: 3.1.0\ninfo:\n  title: Herald\n"
  /v1/about:
    get:
      operationId: about
      tags: [health]
      summary: Get public server information
      description: >-
        Returns the server's name, version and public options. No authentication is required.
      security: []
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/About'}
              example: {name: chat, version: 0.4.0, registration: open, anonymous: accept, max_message: 65536, has_admin: true}
        "400":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/servers:
    get:
      operationId: listServers
      tags: [cluster]
      summary: List linked servers
      description: >-
        Returns this server, followed by the other servers that it knows in its federation tree and the offline nodes of its cluster.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Servers'}
              example: {servers: [{id: SERVER_ID, parent: '', name: chat, state: linked, address: '192.0.2.1:3780', clients: 12, version: 0.4.0}]}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/load:
    get:
      operationId: getLoad
      tags: [health]
      summary: Get the load history
      description: >-
        Returns this server's load during the last hour, with one sample (a step) every ten seconds.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: since
          in: query
          schema: {type: string}
          description: "Return only data after this position: the `id` of the last event received or, for the load history, the time of the last step."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Load'}
              example: {cores: 4, numbers: [at, activities, sign_ins, wrong, cpu_ms, listeners, connections, sent_us, disk_free, away], steps: [[1769851800000, 25, 2, 0, 40, 12, 14, 250, 52000000000, 0]]}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /health/live:
    get:
      operationId: live
      tags: [health]
      summary: Check liveness
      description: >-
        Returns 200 as long as every worker thread responds.
      security: []
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Health'}
              example: {status: live}
        "503":
          $ref: '#/components/responses/Problem'
  /health/ready:
    get:
      operationId: ready
      tags: [health]
      summary: Check readiness
      description: >-
        Returns 200 if the server can read its database, accepts writes and is not stopping.
      security: []
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Health'}
              example: {status: ready}
        "503":
          $ref: '#/components/responses/Problem'
  /metrics:
    get:
      operationId: metrics
      tags: [health]
      summary: Get Prometheus metrics
      description: >-
        Returns metrics in the Prometheus text format. The option `metrics` controls access to them.
      security: [{}, {account: []}, {session: []}, {admin: []}, {scopedToken: [metrics]}]
      parameters:
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            text/plain:
              schema: {type: string}
              example: "# TYPE herald_accounts gauge\nherald_accounts 42\n"
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/cluster:
    get:
      operationId: getCluster
      tags: [cluster]
      summary: Get the cluster status
      description: >-
        Returns the nodes of the cluster in the order in which they joined, as this node sees them.
      security: [{}, {account: []}, {session: []}, {admin: []}]
      parameters:
        - {name: election, in: query, deprecated: true, schema: {type: boolean}, description: It has no effect.}
        - {name: redundancy, in: query, deprecated: true, schema: {type: boolean}, description: It has no effect.}
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Cluster'}
              example: {id: CLUSTER_ID, epoch: 1, clock: 42, majority: true, election: stable, coordinator: node1, members: [{name: node1, rank: 1, role: voter, state: coordinator, clock: 42, lag_ms: 0, address: '192.0.2.1:3782', http: '192.0.2.1:3781', stream: '192.0.2.1:3780', version: 0.4.0}]}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/cluster/tokens:
    post:
      operationId: makeJoinToken
      tags: [cluster]
      summary: Create a join token
      description: >-
        Creates a token with which one new node can join the cluster. The token expires after an hour.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "201":
          description: Created.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/JoinToken'}
              example: {token: TOKEN}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/cluster/members/{name}:
    delete:
      operationId: removeMember
      tags: [cluster]
      summary: Remove a cluster node
      description: >-
        Removes a node from the cluster. The name `self` means the node that receives the request. The removed node keeps its copy of the database.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: name
          in: path
          required: true
          schema: {type: string}
          description: "The name of the node."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "202":
          description: Accepted.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Removal'}
              example: {}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/backup:
    get:
      operationId: getBackup
      tags: [backup]
      summary: Download a backup
      description: >-
        Returns a consistent snapshot of the database, including password hashes, TOTP seeds and room messages, followed by the uploaded files. `herald restore` creates a data directory from the file. The response starts only when the snapshot is complete, which can take some time.
      security: [{account: []}, {session: []}, {admin: []}, {scopedToken: [backup]}]
      parameters:
        - name: with
          in: query
          schema: {enum: [key]}
          description: "`key` includes the TLS key and certificate that the server generated."
        - name: files
          in: query
          schema: {type: boolean, default: true}
          description: "`false` leaves out the uploaded files."
        - name: for_user
          in: query
          schema: {type: string}
          description: "The login or UUID of the user whose data the client will extract. The audit log names this user. The backup is still complete."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/vnd.sqlite3:
              schema: {type: string}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/authorizations:
    post:
      operationId: continueAuthorization
      tags: [applications]
      summary: Continue a sign-in or sign-out
      description: >-
        Used by the login page. Returns what the user must do next for the pending `request` or, once nothing is left to do, the address at which the browser returns to the application.
      security: [{}, {session: []}]
      parameters:
        - {name: destination, in: query, deprecated: true, schema: {type: boolean}, description: It has no effect.}
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/AuthorizationRequest'}
            example: {request: hT3kQ0v1cX9sLw, confirm: true}
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Authorization'}
              example: {step: confirm, app: wiki, login: alice, scopes: [openid, profile]}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/identities/{uuid}/apps:
    get:
      operationId: listUserApps
      tags: [applications]
      summary: List a user's applications
      description: >-
        Returns all applications that admit the user and have an address, in order of creation.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: all
          in: query
          schema: {type: boolean, default: false}
          description: "Also return the applications without an address, whose `url` is empty. Admins only."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/UserApps'}
              example: {apps: [{display_name: Wiki, url: 'https://wiki.example.org/', second_factor: false}]}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/identities/{uuid}/grants:
    get:
      operationId: listGrants
      tags: [applications]
      summary: List a user's grants
      description: >-
        Returns the user's sign-ins to applications, oldest first. A user has at most 20 grants for each application.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Grants'}
              example: {grants: [{id: 5d0c8a52-3f0e-4b7a-9c55-0e6f1d2b7a90, app: wiki, scopes: [openid, email], address: 192.0.2.7, since: '2026-03-02T09:00:00.000Z', refreshed_at: '2026-03-04T09:00:00.000Z', until: '2026-04-03T09:00:00.000Z'}]}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/identities/{uuid}/grants/{grant}:
    delete:
      operationId: endGrant
      tags: [applications]
      summary: End a grant
      description: >-
        Ends one sign-in to an application. Its access tokens and its refresh token stop working.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: grant
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The `id` of the grant."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/identities/{uuid}/tokens:
    post:
      operationId: createAccessToken
      tags: [applications]
      summary: Create an access token for a user
      description: >-
        Returns an access token with which a web page can use messaging as this user, except for direct messages. The request needs an admin token that was created with `--act-for`.
      security: [{account: []}, {session: []}, {admin: []}, {scopedToken: [act-as]}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewAccessToken'}
            example: {ttl: 900}
      responses:
        "201":
          description: Created.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/AccessToken'}
              example: {access_token: herald_at_q8Zr0mYw, token_type: Bearer, expires_in: 900, scope: stream, uuid: 0b9f6c1e-7a43-4d1c-8f27-5c3e9a1d4b60, login: alice}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/keys:
    get:
      operationId: listKeys
      tags: [applications]
      summary: List signing keys
      description: >-
        Returns the keys that sign ID tokens and are not withdrawn, newest first.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Keys'}
              example: {keys: [{kid: 9a7e41d3-62c8-4f05-b1aa-3d8c7e0f5b12, signs_from: '2026-03-02T09:00:00.000Z', withdrawn_at: null, current: true}]}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    post:
      operationId: rotateKeys
      tags: [applications]
      summary: Rotate the keys
      description: >-
        Creates new signing and encryption keys, which are used after two days. The old keys are withdrawn 30 days after that. With `now`, both happen at once, and all tokens become invalid. An admin token cannot do this.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: '#/components/schemas/KeyRotation'}
            example: {now: false}
      responses:
        "201":
          description: Created.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Keys'}
              example: {keys: [{kid: 9a7e41d3-62c8-4f05-b1aa-3d8c7e0f5b12, signs_from: '2026-03-02T09:00:00.000Z', withdrawn_at: null, current: true}]}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/apps:
    get:
      operationId: listApps
      tags: [applications]
      summary: List applications
      description: >-
        Returns all applications in order of creation.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Apps'}
              example: {apps: [{name: wiki, redirect_uris: ['https://wiki.example.org/cb'], groups: [staff], client_id: wiki, issuer: 'https://id.example.org', account: null, created_at: '2026-01-31T09:30:00.000Z', warnings: []}]}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    post:
      operationId: addApp
      tags: [applications]
      summary: Register an application
      description: >-
        Registers an application and returns its client secret, which is never shown again. Admin tokens cannot change applications, and a session must be at most ten minutes old.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/AppSettings'}
            example: {name: wiki, redirect_uris: ['https://wiki.example.org/cb'], groups: [staff]}
      responses:
        "201":
          description: Created.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/App'}
              example: {name: wiki, redirect_uris: ['https://wiki.example.org/cb'], groups: [staff], client_id: wiki, issuer: 'https://id.example.org', account: null, created_at: '2026-01-31T09:30:00.000Z', warnings: [], client_secret: SECRET}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/apps/{name}:
    get:
      operationId: getApp
      tags: [applications]
      summary: Get an application
      description: >-
        Returns one application, without its secret.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: name
          in: path
          required: true
          schema: {type: string}
          description: "The application's name, which is its client ID. Case is ignored here."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/App'}
              example: {name: wiki, redirect_uris: ['https://wiki.example.org/cb'], groups: [staff], client_id: wiki, issuer: 'https://id.example.org', account: null, created_at: '2026-01-31T09:30:00.000Z', warnings: []}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    patch:
      operationId: modifyApp
      tags: [applications]
      summary: Update an application
      description: >-
        Updates the fields that the body contains. An array replaces the previous array.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: name
          in: path
          required: true
          schema: {type: string}
          description: "The application's name, which is its client ID. Case is ignored here."
        - name: If-Match
          in: header
          schema: {type: string}
          description: "One or more ETags. The request fails with 412 unless the current version matches."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/AppSettings'}
            example: {groups: [staff, guests]}
          application/merge-patch+json:
            schema: {$ref: '#/components/schemas/AppSettings'}
      responses:
        "200":
          description: OK.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/App'}
              example: {name: wiki, redirect_uris: ['https://wiki.example.org/cb'], groups: [staff], client_id: wiki, issuer: 'https://id.example.org', account: null, created_at: '2026-01-31T09:30:00.000Z', warnings: []}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "412":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    delete:
      operationId: deleteApp
      tags: [applications]
      summary: Delete an application
      description: >-
        Deletes the application and ends all of its tokens and app passwords.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: name
          in: path
          required: true
          schema: {type: string}
          description: "The application's name, which is its client ID. Case is ignored here."
        - name: If-Match
          in: header
          schema: {type: string}
          description: "One or more ETags. The request fails with 412 unless the current version matches."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "412":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/apps/{name}/secret:
    post:
      operationId: replaceAppSecret
      tags: [applications]
      summary: Replace a client secret
      description: >-
        Returns a new client secret. The previous secret stops working at once.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: name
          in: path
          required: true
          schema: {type: string}
          description: "The application's name, which is its client ID. Case is ignored here."
        - name: If-Match
          in: header
          schema: {type: string}
          description: "One or more ETags. The request fails with 412 unless the current version matches."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "200":
          description: OK.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/App'}
              example: {name: wiki, redirect_uris: ['https://wiki.example.org/cb'], groups: [staff], client_id: wiki, issuer: 'https://id.example.org', account: null, created_at: '2026-01-31T09:30:00.000Z', warnings: [], client_secret: SECRET}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "412":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    put:
      operationId: setAppSecret
      tags: [applications]
      summary: Set a client secret
      description: >-
        Replaces the client secret with one that the application already has, and does not return it.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: name
          in: path
          required: true
          schema: {type: string}
          description: "The application's name, which is its client ID. Case is ignored here."
        - name: If-Match
          in: header
          schema: {type: string}
          description: "One or more ETags. The request fails with 412 unless the current version matches."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/AppSecret'}
            example: {client_secret: the-secret-that-the-application-has}
      responses:
        "200":
          description: OK.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/App'}
              example: {name: wiki, redirect_uris: ['https://wiki.example.org/cb'], groups: [staff], client_id: wiki, issuer: 'https://id.example.org', account: null, created_at: '2026-01-31T09:30:00.000Z', warnings: []}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "412":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/apps/{name}/claims:
    post:
      operationId: addAppClaim
      tags: [applications]
      summary: Add a claim rule
      description: >-
        Appends a rule to the application's claim rules, unless it already has the same rule.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: name
          in: path
          required: true
          schema: {type: string}
          description: "The application's name, which is its client ID. Case is ignored here."
        - name: If-Match
          in: header
          schema: {type: string}
          description: "One or more ETags. The request fails with 412 unless the current version matches."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/ClaimRule'}
            example: {name: roles, value: [admin], group: staff}
      responses:
        "200":
          description: OK.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/App'}
              example: {name: wiki, redirect_uris: ['https://wiki.example.org/cb'], groups: [staff], client_id: wiki, issuer: 'https://id.example.org', account: null, created_at: '2026-01-31T09:30:00.000Z', warnings: [], claims: [{name: roles, value: [admin], group: staff}]}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "412":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    delete:
      operationId: removeAppClaim
      tags: [applications]
      summary: Remove claim rules
      description: >-
        Removes all rules for one claim, or only its rules for one group.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: name
          in: path
          required: true
          schema: {type: string}
          description: "The application's name, which is its client ID. Case is ignored here."
        - name: claim
          in: query
          schema: {type: string}
          description: "The name of the claim. This parameter is required."
        - name: group
          in: query
          schema: {type: string}
          description: "The name or UUID of the group whose rules are removed."
        - name: If-Match
          in: header
          schema: {type: string}
          description: "One or more ETags. The request fails with 412 unless the current version matches."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "200":
          description: OK.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/App'}
              example: {name: wiki, redirect_uris: ['https://wiki.example.org/cb'], groups: [staff], client_id: wiki, issuer: 'https://id.example.org', account: null, created_at: '2026-01-31T09:30:00.000Z', warnings: []}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "412":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/apps/{name}/proxies/{proxy}:
    get:
      operationId: getProxyConfiguration
      tags: [applications]
      summary: Get a proxy's configuration
      description: >-
        Returns the configuration with which a reverse proxy protects the site of an application that has `forward`.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: name
          in: path
          required: true
          schema: {type: string}
          description: "The application's name, which is its client ID. Case is ignored here."
        - name: proxy
          in: path
          required: true
          schema: {type: string, enum: [nginx, caddy, traefik]}
          description: "The reverse proxy."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            text/plain:
              schema: {type: string}
              example: '# Protects https://tv.example.net with ...'
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/apps/{name}/sssd:
    get:
      operationId: getSssdSetup
      tags: [applications]
      summary: Get the setup script for a Linux host
      description: >-
        Returns the script that connects a Debian or Ubuntu host to an application that has `unix`. The script contains no secret.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: name
          in: path
          required: true
          schema: {type: string}
          description: "The application's name, which is its client ID. Case is ignored here."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            text/plain:
              schema: {type: string}
              example: '#!/bin/bash ...'
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/reserved-logins/{login}:
    delete:
      operationId: releaseLogin
      tags: [applications]
      summary: Release a reserved login
      description: >-
        While any application exists, the login of a renamed or deleted user stays reserved for that user. This request makes it available to others. It also lets an import reuse a deleted account's UUID, which may be given instead of the login.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: login
          in: path
          required: true
          schema: {type: string}
          description: "The reserved login, percent-encoded."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/links/check:
    post:
      operationId: checkLink
      tags: [sessions]
      summary: Check a password reset link
      description: >-
        Returns the user whose password the link can set. The link stays valid.
      security: []
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/LinkCheck'}
            example: {link: herald_5f1c}
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/LinkOwner'}
              example: {login: alice, name: Alice Smith}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/challenges:
    post:
      operationId: createChallenge
      tags: [sessions]
      summary: Create a challenge
      description: >-
        Starts a sign-in with a passkey (`sign_in`) or through the upstream provider (`provider`), which need no authentication, or the setup of a passkey or an authenticator app. A challenge works once, for five minutes (`totp` and `provider`: ten).
      security: [{}, {session: []}]
      parameters:
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewChallenge'}
            example: {kind: sign_in}
      responses:
        "201":
          description: Created.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Challenge'}
              example: {challenge: q0Zr8yT1, rp_id: id.example.org}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/identities/{uuid}/credentials:
    get:
      operationId: listCredentials
      tags: [sessions]
      summary: List a user's credentials
      description: >-
        Returns the user's credentials, oldest first and without their secrets.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Credentials'}
              example: {credentials: [{id: 5d1f0c0e-7f1b-4c55-9a0e-2b6f3c8d4e71, kind: app_password, label: Phone, created_at: '2026-03-02T09:30:00.000Z'}], recovery_codes_left: 0}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    post:
      operationId: addCredential
      tags: [sessions]
      summary: Add a credential
      description: >-
        Only the account itself can add a credential, within ten minutes of signing in, and with a second factor if it has one. Adding `totp` ends the user's other sessions and all connections.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewCredential'}
            example: {kind: app_password, label: Phone}
      responses:
        "201":
          description: Created.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Credential'}
              example: {id: 5d1f0c0e-7f1b-4c55-9a0e-2b6f3c8d4e71, kind: app_password, label: Phone, created_at: '2026-03-02T09:30:00.000Z', password: herald_app_5f1c}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    delete:
      operationId: resetSecondFactors
      tags: [sessions]
      summary: Reset second factors
      description: >-
        Removes the user's authenticator app, recovery codes and passkeys, as if each were removed singly. It also ends the user's grants, password links and other sessions. App passwords and SSH keys stay.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/identities/{uuid}/credentials/{credential}:
    delete:
      operationId: removeCredential
      tags: [sessions]
      summary: Remove a credential
      description: >-
        Removing a passkey ends the sessions and grants that began with it. Removing the authenticator app also removes the recovery codes, and sign-ins with a code then count as password sign-ins. Removing an app password closes the user's connections.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: credential
          in: path
          required: true
          schema: {type: string, format: uuid}
          description: "The credential's ID."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/resets:
    post:
      operationId: requestReset
      tags: [sessions]
      summary: Request a password reset e-mail
      description: >-
        The response is the same whether or not an e-mail is sent. The link goes only to a verified address, never to an admin, and at most once in five minutes. It expires after one hour.
      security: []
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/ResetRequest'}
            example: {login: alice}
      responses:
        "202":
          description: Accepted.
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/identities/{uuid}/invitations:
    post:
      operationId: inviteUser
      tags: [sessions]
      summary: Mail a link to set a password
      description: >-
        The link works once, expires after 7 days, and verifies the address when it is used.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: unsent
          in: query
          schema: {type: boolean, default: false}
          description: "Send nothing and respond with 204 if the user has a password, or a valid link from an admin, mailed or not."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "202":
          description: Accepted.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/QueuedEmail'}
              example: {to: alice@example.org, until: '2026-02-07T09:30:00.000Z'}
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/identities/{uuid}/verifications:
    post:
      operationId: requestVerification
      tags: [sessions]
      summary: Mail a link to verify the address
      description: >-
        The link expires after 24 hours. A user's request counts against `registers_per_minute`.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "202":
          description: Accepted.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/QueuedEmail'}
              example: {to: alice@example.org, until: '2026-02-07T09:30:00.000Z'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/verifications:
    post:
      operationId: confirmVerification
      tags: [sessions]
      summary: Verify your e-mail address
      description: >-
        Only the user for whom the link was created can use it.
      security: [{account: []}, {session: []}]
      parameters:
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Verification'}
            example: {link: herald_5f1c}
      responses:
        "200":
          description: OK.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Identity'}
              example: {uuid: 3f2b8c1e-7a54-4d09-9b6e-2c81d5f0a437, login: alice, name: Alice Smith, created_at: '2026-01-31T09:30:00.000Z', modified_at: '2026-01-31T09:30:00.000Z', created_from: 192.0.2.10}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/mail:
    get:
      operationId: getMail
      tags: [server]
      summary: Get the state of outgoing mail
      description: >-
        Each node has its own queue. The counts start when the server starts.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/MailStatus'}
              example: {enabled: true, server: 'smtps://herald@mail.example.org', from: herald@example.org, queued: 0, sent: 12, failed: 0}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/mail/invitations:
    get:
      operationId: listUnsentInvitations
      tags: [server]
      summary: List waiting and failed invitations
      description: >-
        Each node lists the invitations that were requested from it. A page can be short or empty although more pages follow.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: limit
          in: query
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
          description: "The maximum number of items in a page."
        - name: after
          in: query
          schema: {type: string}
          description: "The `next` value of the previous response."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/UnsentInvitations'}
              example: {invitations: [{uuid: 0194d2a6-7c3e-7b1a-9f52-3c8e5d1b6a40, login: alice, email: alice@example.org, requested_at: '2026-01-31T09:30:00.000Z', state: waiting}], next: null}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/mail/test:
    post:
      operationId: sendTestMail
      tags: [server]
      summary: Send a test e-mail
      description: >-
        Tries once and waits for the result, which can take a minute. The problem `mail_failed` has the mail server's error in `detail`.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/TestEmail'}
            example: {to: alice@example.org}
      responses:
        "204":
          description: No Content.
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/messages:
    get:
      operationId: listMessages
      tags: [activities]
      summary: Read or search message history
      description: >-
        Returns a page of the stored messages of one room, or of all the user's rooms. The newest message comes first, unless `after` or `unread` is given. A page has at most 1 MiB, and may be short or empty although `next` is set.
      security: [{account: []}, {session: []}, {accessToken: []}]
      parameters:
        - name: to
          in: query
          schema: {type: string}
          description: "The name or UUID of a group or a user room, or `@general`."
        - name: with
          in: query
          schema: {type: string}
          description: "The login or UUID of the other user of a direct conversation."
        - name: before
          in: query
          schema: {type: integer, format: int64, minimum: 0}
          description: "Return only messages with a lower ID."
        - name: after
          in: query
          schema: {type: integer, format: int64, minimum: 0}
          description: "Return only messages with a higher ID, oldest first."
        - name: limit
          in: query
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
          description: "The maximum number of items in a page."
        - name: q
          in: query
          schema: {type: string, maxLength: 256}
          description: "Return only messages that contain all of these words or parts of words, ignoring case, accents and width. Words in double quotes must occur as a phrase."
        - name: pinned
          in: query
          schema: {type: boolean, default: false}
          description: "Return only pinned messages."
        - name: by
          in: query
          schema: {type: string}
          description: "The login or UUID of the author. A deleted account needs its UUID."
        - name: mentions
          in: query
          schema: {type: boolean, default: false}
          description: "Return only mentions of the user or the user's groups, and `@all`, but not those by blocked users."
        - name: thread
          in: query
          schema: {type: integer, format: int64, minimum: 1}
          description: "Selects a thread of the room by the ID of its root or of a reply."
        - name: fold
          in: query
          schema: {type: integer, format: int64, minimum: 0}
          description: "Omit the replies up to this ID whose root the user can read. It needs a room, and excludes `thread`."
        - name: replies
          in: query
          schema: {type: boolean, default: true}
          description: "With `false`, the request covers only the timeline, which omits the replies without `in_room`."
        - name: files
          in: query
          schema: {type: boolean, default: false}
          description: "Return only messages that have a file."
        - name: saved
          in: query
          schema: {type: boolean, default: false}
          description: "Return only the messages that the user has saved."
        - name: unread
          in: query
          schema: {type: string, enum: [rooms, threads]}
          description: "Return only the unread messages of the timelines, or of the followed threads, oldest first. All pages together have only the first 100 matches of each room."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/MessagePage'}
              example: {messages: [{id: 1796000704364021, name: [log.rooms, 1796000704364021], at: 1796000704364, author: 019b7a2e-5c41-7d3a-9f06-2b8e41c7d905, to: '@general', group: ffffffff-ffff-ffff-ffff-ffffffffffff, activity: {content: hello, authenticated_user: alice}}], authors: {019b7a2e-5c41-7d3a-9f06-2b8e41c7d905: {login: alice, name: Alice Smith}}, next: null}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    delete:
      operationId: deleteMessages
      tags: [activities]
      summary: Delete messages in bulk
      description: >-
        Deletes all stored messages of a user, of a room, or of a user in a room. They are unreadable at once. A user's reactions are removed too.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: by
          in: query
          schema: {type: string}
          description: "The login or UUID of the author. A deleted account needs its UUID."
        - name: to
          in: query
          schema: {type: string}
          description: "The name or UUID of a group or a user room, or `@general`."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/rooms:
    get:
      operationId: listRooms
      tags: [rooms]
      summary: List user rooms
      description: >-
        Returns a page of the open rooms and the user's private rooms, in order of creation.
      security: [{account: []}, {session: []}, {admin: []}, {accessToken: []}]
      parameters:
        - name: q
          in: query
          schema: {type: string}
          description: "Return only rooms whose name contains this text, ignoring case."
        - name: all
          in: query
          schema: {type: boolean, default: false}
          description: "Also return all private rooms. Only admins can."
        - name: creator
          in: query
          schema: {type: boolean, default: false}
          description: "Add the field `creator`. Only admins can."
        - name: limit
          in: query
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
          description: "The maximum number of items in a page."
        - name: after
          in: query
          schema: {type: string}
          description: "The `next` value of the previous response."
        - name: members
          in: query
          schema: {type: string}
          description: "Up to 100 UUIDs, separated by spaces. Return only the private rooms of exactly these users and the client's user, except for archived rooms. Temporary rooms match only with `temporary=true`."
        - name: temporary
          in: query
          schema: {type: boolean}
          description: "Return only temporary rooms, or only other rooms."
        - name: user
          in: query
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "Return only the rooms of this user. Admins get all of them, and other clients those that they share with the user. A page may be short or empty although it has `next`."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RoomPage'}
              example: {rooms: [{uuid: 019b7a31-08d2-7c55-a1e4-6f03b92c7d18, name: lunch, to: '@lunch', private: false, topic: '', archived: false, members: 1, joined: true}], next: null, can_create: true}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    post:
      operationId: createRoom
      tags: [rooms]
      summary: Create a user room
      description: >-
        Creates a room with the user as its moderator. The setting `herald.rooms` decides who may.
      security: [{account: []}, {session: []}, {admin: []}, {accessToken: []}]
      parameters:
        - name: Idempotency-Key
          in: header
          schema: {type: string, minLength: 1, maxLength: 255}
          description: "Makes retries safe. For one day, repeating the request with the same key returns the original response and does not apply the change again."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewRoom'}
            example: {name: lunch}
      responses:
        "201":
          description: Created.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Room'}
              example: {uuid: 019b7a31-08d2-7c55-a1e4-6f03b92c7d18, name: lunch, to: '@lunch', private: false, topic: '', archived: false, members: 1, joined: true}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/rooms/{uuid}:
    get:
      operationId: getRoom
      tags: [rooms]
      summary: Get a user room
      description: >-
        Returns a room. Only its members and admins can see a private room.
      security: [{account: []}, {session: []}, {admin: []}, {accessToken: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the room."
        - name: creator
          in: query
          schema: {type: boolean, default: false}
          description: "Add the field `creator`. Only admins can."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Room'}
              example: {uuid: 019b7a31-08d2-7c55-a1e4-6f03b92c7d18, name: lunch, to: '@lunch', private: false, topic: '', archived: false, members: 1, joined: true}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    patch:
      operationId: modifyRoom
      tags: [rooms]
      summary: Update a user room
      description: >-
        Renames or archives a room, or makes it private. Only its moderators and admins can.
      security: [{account: []}, {session: []}, {admin: []}, {accessToken: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the room."
        - name: Idempotency-Key
          in: header
          schema: {type: string, minLength: 1, maxLength: 255}
          description: "Makes retries safe. For one day, repeating the request with the same key returns the original response and does not apply the change again."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/RoomChange'}
            example: {archived: true}
          application/merge-patch+json:
            schema: {$ref: '#/components/schemas/RoomChange'}
      responses:
        "200":
          description: OK.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Room'}
              example: {uuid: 019b7a31-08d2-7c55-a1e4-6f03b92c7d18, name: lunch, to: '@lunch', private: false, topic: '', archived: false, members: 1, joined: true}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    delete:
      operationId: deleteRoom
      tags: [rooms]
      summary: Delete a user room
      description: >-
        Deletes a room and its messages. Admins can delete any room. Moderators can delete a temporary room, unless an admin has moderated there. The name stays reserved, unless the room was temporary.
      security: [{account: []}, {session: []}, {admin: []}, {accessToken: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the room."
        - name: Idempotency-Key
          in: header
          schema: {type: string, minLength: 1, maxLength: 255}
          description: "Makes retries safe. For one day, repeating the request with the same key returns the original response and does not apply the change again."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/rooms/{uuid}/members:
    get:
      operationId: listRoomMembers
      tags: [rooms]
      summary: List the members of a user room
      description: >-
        Returns a page of members in the order in which they joined. Only members and admins can read the list, and with `directory = admin` only admins and the room's guests.
      security: [{account: []}, {session: []}, {admin: []}, {accessToken: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the room."
        - name: limit
          in: query
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
          description: "The maximum number of items in a page."
        - name: after
          in: query
          schema: {type: string}
          description: "The `next` value of the previous response."
        - name: flagged
          in: query
          schema: {type: boolean, default: false}
          description: "Return only moderators and muted members."
        - name: online
          in: query
          schema: {oneOf: [{type: boolean}, {type: string, enum: [here]}], default: false}
          description: "`true` returns only members who subscribe to any room right now, and `here` only those who subscribe to this room. A page may be short while `next` is set."
        - name: begins
          in: query
          schema: {type: string}
          description: "Search by prefix of the login or of words in the full name, ignoring case, accents and width. For admins who list accounts, three or more characters also match any part of an e-mail address."
        - name: users
          in: query
          schema: {type: string}
          description: "Return only these members, in one page: up to 100 logins or UUIDs, separated by spaces."
        - name: details
          in: query
          schema: {type: boolean, default: false}
          description: "Add the fields `online` and `position`. Only members of the room can request them."
        - {name: status, in: query, deprecated: true, schema: {type: boolean}, description: It has no effect.}
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/MemberPage'}
              example: {members: [{uuid: 3f2b8c1e-7a54-4d09-9b6e-2c81d5f0a437, login: alice, name: Alice Smith}], next: null}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/rooms/{uuid}/joins:
    get:
      operationId: listRoomJoins
      tags: [rooms]
      summary: List who was added to a user room
      description: >-
        Returns a page of the users who were added to the room, or who joined it while it was private, newest first. Only members and admins can read the list. With `directory = admin`, a member does not see whom other users have added, unless both are admins.
      security: [{account: []}, {session: []}, {admin: []}, {accessToken: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the room."
        - name: limit
          in: query
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
          description: "The maximum number of items in a page."
        - name: after
          in: query
          schema: {type: string}
          description: "The `next` value of the previous response."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RoomJoinPage'}
              example: {joins: [{kind: joined, at: 1796000704364, user: {uuid: 019b7a30-5c1e-7a42-8d3b-2f6e9c0a4b71, login: alice, name: Alice}}], next: null}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/rooms/{uuid}/members/{member}:
    put:
      operationId: putRoomMember
      tags: [rooms]
      summary: Join a user room, or set a member
      description: >-
        Users can join an open room, and members can add the users to whom they may send direct messages. Only moderators and admins can send a body, or add a user who was removed.
      security: [{account: []}, {session: []}, {admin: []}, {accessToken: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the room."
        - name: member
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user."
        - name: Idempotency-Key
          in: header
          schema: {type: string, minLength: 1, maxLength: 255}
          description: "Makes retries safe. For one day, repeating the request with the same key returns the original response and does not apply the change again."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Membership'}
            example: {muted: false}
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    delete:
      operationId: deleteRoomMember
      tags: [rooms]
      summary: Leave a user room, or remove a member
      description: >-
        Users can leave any room. Moderators and admins can remove another user, who cannot join again.
      security: [{account: []}, {session: []}, {admin: []}, {accessToken: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the room."
        - name: member
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user."
        - name: Idempotency-Key
          in: header
          schema: {type: string, minLength: 1, maxLength: 255}
          description: "Makes retries safe. For one day, repeating the request with the same key returns the original response and does not apply the change again."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/room-names:
    get:
      operationId: listRoomNames
      tags: [rooms]
      summary: List reserved room names
      description: >-
        Returns a page of the former names of renamed and deleted rooms, oldest first.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: limit
          in: query
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
          description: "The maximum number of items in a page."
        - name: after
          in: query
          schema: {type: string}
          description: "The `next` value of the previous response."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RoomNamePage'}
              example: {names: [{name: breakfast}], next: null}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/room-names/{name}:
    delete:
      operationId: releaseRoomName
      tags: [rooms]
      summary: Release a reserved room name
      description: >-
        Makes a former name available to other rooms.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: name
          in: path
          required: true
          schema: {type: string}
          description: "The reserved name, percent-encoded."
        - name: Idempotency-Key
          in: header
          schema: {type: string, minLength: 1, maxLength: 255}
          description: "Makes retries safe. For one day, repeating the request with the same key returns the original response and does not apply the change again."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/read:
    get:
      operationId: listConversations
      tags: [activities]
      summary: List rooms with unread counts
      description: >-
        Returns General and the user's groups, user rooms and direct conversations, or only the named room.
      security: [{account: []}, {session: []}, {accessToken: []}]
      parameters:
        - name: to
          in: query
          schema: {type: string}
          description: "The name or UUID of a group or a user room, or `@general`."
        - name: with
          in: query
          schema: {type: string}
          description: "The login or UUID of the other user of a direct conversation."
        - name: replies
          in: query
          schema: {type: boolean, default: true}
          description: "With `false`, the request covers only the timeline, which omits the replies without `in_room`."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Conversations'}
              example: {general: true, direct: anyone, rooms: [{to: '@general', group: ffffffff-ffff-ffff-ffff-ffffffffffff, name: General, read: 0, last: 1796000704364021, unread: 1, members: 2, can_post: true, muted: false, moderator: false, history: true, past: all, max_age: null}]}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    put:
      operationId: markRead
      tags: [activities]
      summary: Mark a room as read, unread or favourite
      description: >-
        Advances the user's read marker in a room. A lower ID changes nothing. The server stores markers once a second, so the response can take that long. `unread` sets or clears a mark instead, and `favorite` a favourite.
      security: [{account: []}, {session: []}, {accessToken: []}]
      parameters:
        - name: to
          in: query
          schema: {type: string}
          description: "The name or UUID of a group or a user room, or `@general`."
        - name: with
          in: query
          schema: {type: string}
          description: "The login or UUID of the other user of a direct conversation."
        - name: replies
          in: query
          schema: {type: boolean, default: true}
          description: "With `false`, the request covers only the timeline, which omits the replies without `in_room`."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/ReadMarker'}
            example: {id: 1796000704364021}
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/threads:
    get:
      operationId: listThreads
      tags: [activities]
      summary: List followed threads
      description: >-
        Returns up to 100 followed threads that have a readable reply or a mark, the most recently active first. The first page ends with up to 100 older threads that have a mark, which later pages repeat. With a room and `thread`, it returns only that thread, followed or not. It needs the feature `following`.
      security: [{account: []}, {session: []}, {accessToken: []}]
      parameters:
        - name: to
          in: query
          schema: {type: string}
          description: "The name or UUID of a group or a user room, or `@general`."
        - name: with
          in: query
          schema: {type: string}
          description: "The login or UUID of the other user of a direct conversation."
        - name: thread
          in: query
          schema: {type: integer, format: int64, minimum: 1}
          description: "Selects a thread of the room by the ID of its root or of a reply."
        - name: before
          in: query
          schema: {type: integer, format: int64, minimum: 0}
          description: "The `next` of the previous page."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Threads'}
              example: {threads: [], next: null, authors: {}}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    put:
      operationId: updateThread
      tags: [activities]
      summary: Follow a thread, or mark it
      description: >-
        Needs a room and `thread`. A marker can take a second, never moves back, and is ignored unless the user follows the thread. `unread` also follows the thread.
      security: [{account: []}, {session: []}, {accessToken: []}]
      parameters:
        - name: to
          in: query
          schema: {type: string}
          description: "The name or UUID of a group or a user room, or `@general`."
        - name: with
          in: query
          schema: {type: string}
          description: "The login or UUID of the other user of a direct conversation."
        - name: thread
          in: query
          schema: {type: integer, format: int64, minimum: 1}
          description: "Selects a thread of the room by the ID of its root or of a reply."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/ThreadUpdate'}
            example: {following: true}
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/topic:
    put:
      operationId: setTopic
      tags: [activities]
      summary: Set the topic of a room
      description: >-
        Needs a moderator of the room or an admin. An empty topic removes it.
      security: [{account: []}, {session: []}, {admin: []}, {accessToken: []}]
      parameters:
        - name: to
          in: query
          schema: {type: string}
          description: "A room: the name or UUID of a group, or `@general`."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Topic'}
            example: {topic: Lunch is at noon}
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/notify:
    get:
      operationId: getNotificationDefault
      tags: [activities]
      summary: Get the default notification level
      description: >-
        Needs a member of the room or an admin.
      security: [{account: []}, {session: []}, {admin: []}, {accessToken: []}]
      parameters:
        - name: to
          in: query
          schema: {type: string}
          description: "A room: the name or UUID of a group, or `@general`."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/NotificationDefault'}
              example: {default: mentions}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    put:
      operationId: setNotificationLevel
      tags: [activities]
      summary: Choose the notification level of a room
      description: >-
        `notify` selects which messages of the room notify the user, and null returns to the room's default. That is `all` for a direct conversation. In other rooms it is `mentions`, until a moderator or an admin sets `default`.
      security: [{account: []}, {session: []}, {admin: []}, {accessToken: []}]
      parameters:
        - name: to
          in: query
          schema: {type: string}
          description: "A room: the name or UUID of a group, or `@general`."
        - name: with
          in: query
          schema: {type: string}
          description: "The login or UUID of the other user of a direct conversation."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NotificationLevel'}
            example: {notify: all}
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/blocks:
    get:
      operationId: listBlocks
      tags: [activities]
      summary: List blocked users
      description: >-
        Returns the users whom the calling user has blocked.
      security: [{account: []}, {session: []}, {accessToken: []}]
      parameters:
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Blocks'}
              example: {blocks: [{uuid: 6f1c2a94-0b7e-4d35-9a61-3c8e5d20f7b4, login: bob, name: ''}]}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/blocks/{uuid}:
    put:
      operationId: blockUser
      tags: [activities]
      summary: Block a user
      description: >-
        The blocked user can no longer send direct messages to the calling user, or add them to a room.
      security: [{account: []}, {session: []}, {accessToken: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    delete:
      operationId: unblockUser
      tags: [activities]
      summary: Unblock a user
      description: >-
        Succeeds also if the user is not blocked.
      security: [{account: []}, {session: []}, {accessToken: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/features:
    get:
      operationId: listFeatures
      tags: [activities]
      summary: List optional features
      description: >-
        Lists `files` while users can upload files, `push` while Web Push is on, and `own_avatar` while users may change their avatar. The other features are always listed.
      security: []
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Features'}
              example: {features: [presence, rooms, webhooks]}
  /v1/activities/{origin}/{number}/reactions/{emoji}:
    put:
      operationId: addReaction
      tags: [activities]
      summary: React to a message
      description: >-
        Adds the user's reaction to a stored room message. Every reader of the message who is not muted or blocked by its author can react. Repeating the request changes nothing.
      security: [{account: []}, {session: []}, {accessToken: []}]
      parameters:
        - name: origin
          in: path
          required: true
          schema: {type: string}
          description: "The first part of the message ID (`name`), which identifies the server."
        - name: number
          in: path
          required: true
          schema: {type: integer, format: int64, minimum: 1}
          description: "The second part of the message ID (`name`), a sequence number."
        - name: emoji
          in: path
          required: true
          schema: {type: string}
          description: "One emoji of at most 64 bytes, with or without U+FE0F."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    delete:
      operationId: removeReaction
      tags: [activities]
      summary: Remove a reaction
      description: >-
        Removes the user's own reaction, if there is one.
      security: [{account: []}, {session: []}, {accessToken: []}]
      parameters:
        - name: origin
          in: path
          required: true
          schema: {type: string}
          description: "The first part of the message ID (`name`), which identifies the server."
        - name: number
          in: path
          required: true
          schema: {type: integer, format: int64, minimum: 1}
          description: "The second part of the message ID (`name`), a sequence number."
        - name: emoji
          in: path
          required: true
          schema: {type: string}
          description: "One emoji of at most 64 bytes, with or without U+FE0F."
        - name: all
          in: query
          schema: {type: boolean, default: false}
          description: "Remove every user's reaction with this emoji. Only moderators and admins can."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/activities/{origin}/{number}/pin:
    put:
      operationId: pinMessage
      tags: [activities]
      summary: Pin a message
      description: >-
        Pins a stored room message for all its readers. The user needs the right to post in the room. Repeating the request changes nothing.
      security: [{account: []}, {session: []}, {accessToken: []}]
      parameters:
        - name: origin
          in: path
          required: true
          schema: {type: string}
          description: "The first part of the message ID (`name`), which identifies the server."
        - name: number
          in: path
          required: true
          schema: {type: integer, format: int64, minimum: 1}
          description: "The second part of the message ID (`name`), a sequence number."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    delete:
      operationId: unpinMessage
      tags: [activities]
      summary: Unpin a message
      description: >-
        Removes a message's pin. The user needs the right to post in the room. A moderator's message needs a moderator or the user who pinned it, and an admin's pin needs an admin.
      security: [{account: []}, {session: []}, {accessToken: []}]
      parameters:
        - name: origin
          in: path
          required: true
          schema: {type: string}
          description: "The first part of the message ID (`name`), which identifies the server."
        - name: number
          in: path
          required: true
          schema: {type: integer, format: int64, minimum: 1}
          description: "The second part of the message ID (`name`), a sequence number."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/activities/{origin}/{number}/saved:
    put:
      operationId: saveMessage
      tags: [activities]
      summary: Save a message
      description: >-
        Adds a stored room message to the user's private list of at most 1,000. Repeating the request changes nothing.
      security: [{account: []}, {session: []}, {accessToken: []}]
      parameters:
        - name: origin
          in: path
          required: true
          schema: {type: string}
          description: "The first part of the message ID (`name`), which identifies the server."
        - name: number
          in: path
          required: true
          schema: {type: integer, format: int64, minimum: 1}
          description: "The second part of the message ID (`name`), a sequence number."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    delete:
      operationId: unsaveMessage
      tags: [activities]
      summary: Remove a saved message
      description: >-
        Removes a message from the user's list, if it is there.
      security: [{account: []}, {session: []}, {accessToken: []}]
      parameters:
        - name: origin
          in: path
          required: true
          schema: {type: string}
          description: "The first part of the message ID (`name`), which identifies the server."
        - name: number
          in: path
          required: true
          schema: {type: integer, format: int64, minimum: 1}
          description: "The second part of the message ID (`name`), a sequence number."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/typing:
    post:
      operationId: announceTyping
      tags: [activities]
      summary: Announce typing
      description: >-
        Sends the event `typing` to the other members of a room in which the user may post. The server forwards it once in 3 seconds for each user and room, and never stores it.
      security: [{account: []}, {session: []}, {accessToken: []}]
      parameters:
        - name: to
          in: query
          schema: {type: string}
          description: "A room: the name or UUID of a group, or `@general`."
        - name: with
          in: query
          schema: {type: string}
          description: "The login or UUID of the other user of a direct conversation."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "204":
          description: No Content.
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/status:
    get:
      operationId: getStatus
      tags: [health]
      summary: Get the status and the list of problems
      description: >-
        Lists whatever stops users now or soon, the most urgent problem first.
      security: [{account: []}, {session: []}, {admin: []}, {scopedToken: [metrics]}]
      parameters:
        - {name: files, in: query, deprecated: true, schema: {type: boolean}, description: It has no effect.}
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Status'}
              example: {name: herald, version: 0.4.0, private: true, history: {bytes: 52428800, limit: 1073741824}, database: {bytes: 62914560, unused: 4096}, disk: {free: 32212254720, total: 42949672960}, saved_databases: [], problems: []}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/privacy:
    get:
      operationId: getPrivacy
      tags: [settings]
      summary: Review the server's privacy
      description: >-
        Reports whether the server is private, and lists the accounts that no admin is known to have created or invited, and the federated servers. To end the notice `closed`, put `on` into `/v1/settings/herald.private`.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Privacy'}
              example: {private: true, forced: false, chosen: true, self_registered: {count: 1, logins: [visitor]}, unknown_origin: {count: 0, logins: []}, federation: ['192.0.2.7:3780']}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/webhooks:
    get:
      operationId: listWebhooks
      tags: [webhooks]
      summary: List webhooks
      description: >-
        Returns all webhooks in order of creation, without their secrets.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Webhooks'}
              example: {webhooks: [{name: alerts, direction: incoming, to: ops, as: alertmanager, created_at: '2026-01-31T09:30:00.000Z', paused: false, error: null}]}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    post:
      operationId: addWebhook
      tags: [webhooks]
      summary: Add a webhook
      description: >-
        Adds a webhook, and returns the URL of an incoming one or the signing secret of an outgoing one. Neither is shown again. A session must be at most ten minutes old, and a private room needs an admin who is a member.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewWebhook'}
            example: {name: alerts, to: ops, as: alertmanager}
      responses:
        "201":
          description: Created.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Webhook'}
              example: {name: alerts, direction: incoming, to: ops, as: alertmanager, created_at: '2026-01-31T09:30:00.000Z', paused: false, error: null, url: 'https://id.example.org/hooks/SECRET'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/webhooks/{name}:
    patch:
      operationId: modifyWebhook
      tags: [webhooks]
      summary: Update a webhook
      description: >-
        Pauses or resumes a webhook, or changes the URL of an outgoing one. Resuming and a new URL need the same rights as adding the webhook.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: name
          in: path
          required: true
          schema: {type: string}
          description: "The webhook's name. Case is ignored."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/WebhookPatch'}
            example: {paused: false}
          application/merge-patch+json:
            schema: {$ref: '#/components/schemas/WebhookPatch'}
      responses:
        "200":
          description: OK.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Webhook'}
              example: {name: alerts, direction: incoming, to: ops, as: alertmanager, created_at: '2026-01-31T09:30:00.000Z', paused: false, error: null}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    delete:
      operationId: deleteWebhook
      tags: [webhooks]
      summary: Delete a webhook
      description: >-
        Deletes the webhook. Its bot and the messages that it posted remain.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: name
          in: path
          required: true
          schema: {type: string}
          description: "The webhook's name. Case is ignored."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /hooks/{secret}:
    post:
      operationId: postToWebhook
      tags: [webhooks]
      summary: Post through an incoming webhook
      description: >-
        Stores a message in the webhook's room, and responds with `ok`. The body is JSON in Slack's format under any media type, a form with that JSON in `payload`, or plain text.
      security: []
      parameters:
        - name: secret
          in: path
          required: true
          schema: {type: string}
          description: "The end of the URL that `addWebhook` returned."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/SlackMessage'}
            example: {text: The backup has finished.}
      responses:
        "200":
          description: OK.
          content:
            text/plain:
              schema: {type: string}
              example: ok
        "400":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
        "507":
          $ref: '#/components/responses/Problem'
  /v1/push:
    get:
      operationId: getPushKey
      tags: [sessions]
      summary: Get the key for push notifications
      description: >-
        Returns the server's public VAPID key, which a browser needs as `applicationServerKey`.
      security: [{session: []}]
      parameters:
        - {name: endpoint, in: query, deprecated: true, schema: {type: boolean}, description: It has no effect.}
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/PushKey'}
              example: {key: BP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK6PBru3jl7A8}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    put:
      operationId: subscribeToPush
      tags: [sessions]
      summary: Subscribe to push notifications
      description: >-
        Sets the push subscription of the calling session, which must have been created with `keep`. An endpoint belongs to the last session that sent it.
      security: [{session: []}]
      parameters:
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/PushSubscription'}
            example: {endpoint: 'https://push.example.org/send/JzLQ3raZ', keys: {auth: BTBZMqHH6r4Tts7J_aSIgg, p256dh: BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4}}
      responses:
        "204":
          description: No Content.
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    delete:
      operationId: unsubscribeFromPush
      tags: [sessions]
      summary: Unsubscribe from push notifications
      description: >-
        Removes the push subscription of the calling session, if it has one.
      security: [{session: []}]
      parameters:
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "204":
          description: No Content.
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/push/test:
    post:
      operationId: testPush
      tags: [sessions]
      summary: Send a test notification
      description: >-
        Sends a notification to the calling session's device at once, and reports the push service's response.
      security: [{session: []}]
      parameters:
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/PushTest'}
              example: {status: 201}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/files:
    post:
      operationId: createFile
      tags: [files]
      summary: Start an upload
      description: >-
        Reserves space for a file, and returns its ID. Send the contents with `writeFile`, and then attach the file with the parameter `files` of `postActivity`. Until then, the file is private, and it expires after a day.
      security: [{account: []}, {session: []}, {accessToken: []}]
      parameters:
        - name: Idempotency-Key
          in: header
          schema: {type: string, minLength: 1, maxLength: 255}
          description: "Makes retries safe. For one day, repeating the request with the same key returns the original response and does not apply the change again."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewFile'}
            example: {name: plan.pdf, size: 482113}
      responses:
        "201":
          description: Created.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Upload'}
              example: {id: 0d5f3c1e-7a42-4b8e-9c60-51e2a7d4f9b3, name: plan.pdf, size: 482113, received: 0}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
        "507":
          $ref: '#/components/responses/Problem'
    get:
      operationId: listFiles
      tags: [files]
      summary: List the user's files
      description: >-
        Lists the files that the user has uploaded, largest first, with the user's quota.
      security: [{account: []}, {session: []}, {accessToken: []}]
      parameters:
        - name: limit
          in: query
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
          description: "The maximum number of items in a page."
        - name: after
          in: query
          schema: {type: string}
          description: "The `next` value of the previous response."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/FilePage'}
              example: {files: [{id: 0d5f3c1e-7a42-4b8e-9c60-51e2a7d4f9b3, name: plan.pdf, size: 482113, received: 65536, created_at: 1767225600000}], used: 482113, quota: 1073741824, max: 104857600, next: null}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/files/{id}:
    put:
      operationId: writeFile
      tags: [files]
      summary: Upload a part of a file
      description: >-
        Stores up to 1 MiB at `offset`. Bytes that the file already has are ignored, so it is safe to repeat the request, on any node. A gap gets status 409 with the field `received`. A request with an empty body only returns `received`.
      security: [{account: []}, {session: []}, {accessToken: []}]
      parameters:
        - name: id
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The ID of a file."
        - name: offset
          in: query
          schema: {type: integer, format: int64, minimum: 0, default: 0}
          description: "The position of the body's first byte in the file. It must not be above the file's `received`."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      requestBody:
        required: true
        content:
          application/octet-stream:
            schema: {type: string, format: binary}
          image/png:
            schema: {type: string, format: binary}
          image/jpeg:
            schema: {type: string, format: binary}
          image/gif:
            schema: {type: string, format: binary}
          image/webp:
            schema: {type: string, format: binary}
          video/mp4:
            schema: {type: string, format: binary}
          video/quicktime:
            schema: {type: string, format: binary}
          video/webm:
            schema: {type: string, format: binary}
          video/ogg:
            schema: {type: string, format: binary}
          audio/mp4:
            schema: {type: string, format: binary}
          audio/mpeg:
            schema: {type: string, format: binary}
          audio/ogg:
            schema: {type: string, format: binary}
      responses:
        "200":
          description: OK.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/UploadProgress'}
              example: {received: 65536}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
        "507":
          $ref: '#/components/responses/Problem'
    delete:
      operationId: deleteFile
      tags: [files]
      summary: Delete a file
      description: >-
        Deletes a file that the user has uploaded, and its preview if it has one. The message stays, and gets the event `updated`.
      security: [{account: []}, {session: []}, {accessToken: []}]
      parameters:
        - name: id
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The ID of a file."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    get:
      operationId: downloadFile
      tags: [files]
      summary: Download a file
      description: >-
        Returns a file of a message that the user can read, or the user's own unattached file. A PNG, JPEG, GIF, WebP, MP4, QuickTime, WebM, MP3 or Ogg file has its own media type. A download that fails after it has begun ends before its `Content-Length`.
      security: [{account: []}, {session: []}, {accessToken: []}]
      parameters:
        - name: id
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The ID of a file."
        - name: If-None-Match
          in: header
          schema: {type: string}
          description: "On GET, an ETag: the response is 304 if it still matches. On PUT, `*`: the write succeeds only if the setting does not exist."
        - name: Range
          in: header
          schema: {type: string}
          description: "One range of bytes, such as `bytes=1000-`. A request for several ranges gets the whole file."
        - name: If-Range
          in: header
          schema: {type: string}
          description: "An ETag. If the file has another ETag, `Range` does not apply."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          headers:
            Herald-Checksum: {$ref: '#/components/headers/Checksum'}
          content:
            application/octet-stream:
              schema: {type: string, format: binary}
            image/png:
              schema: {type: string, format: binary}
            image/jpeg:
              schema: {type: string, format: binary}
            image/gif:
              schema: {type: string, format: binary}
            image/webp:
              schema: {type: string, format: binary}
            video/mp4:
              schema: {type: string, format: binary}
            video/quicktime:
              schema: {type: string, format: binary}
            video/webm:
              schema: {type: string, format: binary}
            video/ogg:
              schema: {type: string, format: binary}
            audio/mp4:
              schema: {type: string, format: binary}
            audio/mpeg:
              schema: {type: string, format: binary}
            audio/ogg:
              schema: {type: string, format: binary}
        "206":
          description: Partial Content.
          headers:
            Herald-Checksum: {$ref: '#/components/headers/Checksum'}
          content:
            application/octet-stream:
              schema: {type: string, format: binary}
            image/png:
              schema: {type: string, format: binary}
            image/jpeg:
              schema: {type: string, format: binary}
            image/gif:
              schema: {type: string, format: binary}
            image/webp:
              schema: {type: string, format: binary}
            video/mp4:
              schema: {type: string, format: binary}
            video/quicktime:
              schema: {type: string, format: binary}
            video/webm:
              schema: {type: string, format: binary}
            video/ogg:
              schema: {type: string, format: binary}
            audio/mp4:
              schema: {type: string, format: binary}
            audio/mpeg:
              schema: {type: string, format: binary}
            audio/ogg:
              schema: {type: string, format: binary}
        "304":
          description: Not Modified.
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "416":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/file-usage:
    get:
      operationId: listFileUsage
      tags: [files]
      summary: List the space in use
      description: >-
        Returns the space that files use, in total and for each uploader, largest first.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: limit
          in: query
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
          description: "The maximum number of items in a page."
        - name: after
          in: query
          schema: {type: string}
          description: "The `next` value of the previous response."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/FileUsage'}
              example: {used: 482113, limit: 10737418240, count: 1, uploaders: [{uuid: 6f1c2a94-0b7e-4d35-9a61-3c8e5d20f7b4, login: bob, name: '', count: 1, used: 482113}], next: null}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/file-usage/{uuid}:
    delete:
      operationId: deleteUploads
      tags: [files]
      summary: Delete all files of a user
      description: >-
        Deletes every file that the user has uploaded, also if the account no longer exists. The messages stay. The request also succeeds if the user has no files.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/identities/{uuid}/avatar:
    get:
      operationId: getAvatar
      tags: [identities]
      summary: Get a user's avatar
      description: >-
        Needs a signed-in client that may see the user's name.
      security: [{account: []}, {session: []}, {admin: []}, {accessToken: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: v
          in: query
          schema: {$ref: '#/components/schemas/ImageVersion'}
          description: "Gives each version its own address, so that an open page loads it. The response is always the current image, and may be cached only if this is its version."
        - name: If-None-Match
          in: header
          schema: {type: string}
          description: "On GET, an ETag: the response is 304 if it still matches. On PUT, `*`: the write succeeds only if the setting does not exist."
        - name: Range
          in: header
          schema: {type: string}
          description: "One range of bytes, such as `bytes=1000-`. A request for several ranges gets the whole file."
        - name: If-Range
          in: header
          schema: {type: string}
          description: "An ETag. If the file has another ETag, `Range` does not apply."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          headers:
            Herald-Checksum: {$ref: '#/components/headers/Checksum'}
          content:
            application/octet-stream:
              schema: {type: string, format: binary}
            image/png:
              schema: {type: string, format: binary}
            image/jpeg:
              schema: {type: string, format: binary}
            image/gif:
              schema: {type: string, format: binary}
            image/webp:
              schema: {type: string, format: binary}
        "206":
          description: Partial Content.
          headers:
            Herald-Checksum: {$ref: '#/components/headers/Checksum'}
          content:
            application/octet-stream:
              schema: {type: string, format: binary}
            image/png:
              schema: {type: string, format: binary}
            image/jpeg:
              schema: {type: string, format: binary}
            image/gif:
              schema: {type: string, format: binary}
            image/webp:
              schema: {type: string, format: binary}
        "304":
          description: Not Modified.
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "416":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    put:
      operationId: setAvatar
      tags: [identities]
      summary: Set a user's avatar
      description: >-
        The body is a PNG, JPEG, GIF or WebP image of at most 64 KiB. Needs the same rights as a change of the full name on an open server.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      requestBody:
        required: true
        content:
          application/octet-stream:
            schema: {type: string, format: binary}
          image/png:
            schema: {type: string, format: binary}
          image/jpeg:
            schema: {type: string, format: binary}
          image/gif:
            schema: {type: string, format: binary}
          image/webp:
            schema: {type: string, format: binary}
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
        "507":
          $ref: '#/components/responses/Problem'
    delete:
      operationId: removeAvatar
      tags: [identities]
      summary: Remove a user's avatar
      description: >-
        Succeeds also if the user has no avatar.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/logo:
    get:
      operationId: getLogo
      tags: [settings]
      summary: Get the site's logo
      description: >-
        Needs no authentication, even on a private server, because the sign-in page shows the logo.
      security: []
      responses:
        "200":
          description: OK.
          headers:
            Herald-Checksum: {$ref: '#/components/headers/Checksum'}
          content:
            application/octet-stream:
              schema: {type: string, format: binary}
            image/png:
              schema: {type: string, format: binary}
            image/jpeg:
              schema: {type: string, format: binary}
            image/gif:
              schema: {type: string, format: binary}
            image/webp:
              schema: {type: string, format: binary}
        "206":
          description: Partial Content.
          headers:
            Herald-Checksum: {$ref: '#/components/headers/Checksum'}
          content:
            application/octet-stream:
              schema: {type: string, format: binary}
            image/png:
              schema: {type: string, format: binary}
            image/jpeg:
              schema: {type: string, format: binary}
            image/gif:
              schema: {type: string, format: binary}
            image/webp:
              schema: {type: string, format: binary}
        "304":
          description: Not Modified.
        "400":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "416":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    put:
      operationId: setLogo
      tags: [settings]
      summary: Set the site's logo
      description: >-
        The body is a PNG, JPEG, GIF or WebP image of at most 64 KiB. Works also while uploads are turned off.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      requestBody:
        required: true
        content:
          application/octet-stream:
            schema: {type: string, format: binary}
          image/png:
            schema: {type: string, format: binary}
          image/jpeg:
            schema: {type: string, format: binary}
          image/gif:
            schema: {type: string, format: binary}
          image/webp:
            schema: {type: string, format: binary}
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
        "507":
          $ref: '#/components/responses/Problem'
    delete:
      operationId: removeLogo
      tags: [settings]
      summary: Remove the site's logo
      description: >-
        Succeeds also if there is no logo.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/identities/{uuid}/erasure:
    get:
      operationId: previewErasure
      tags: [identities]
      summary: Show what erasing a user would remove
      description: >-
        Accepts the UUID of a deleted account, and refuses an admin's.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: details
          in: query
          schema: {type: boolean, default: false}
          description: "Add the fields `received_messages`, `received_files`, `hidden_replies`, `room_names` and `room_names_omitted`."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Erasure'}
              example: {uuid: 019b7a2e-5c41-7d3a-9f06-2b8e41c7d905, login: alice, name: Alice Smith, account: true, messages: 214, reactions: 31, files: 4, public_messages: 2, public_messages_left: 0, predecessors: []}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    post:
      operationId: eraseIdentity
      tags: [identities]
      summary: Erase a user
      description: >-
        Deletes the account with its messages, reactions and files, and blanks its `login` and `name` in the change feed and in stored responses. A session needs a sign-in within the last ten minutes. Repeat the request to finish an interrupted erasure; it needs no idempotency key.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: conversations
          in: query
          schema: {type: boolean, default: false}
          description: "Also erase the other users' messages in the user's direct conversations, with their files, reactions and pins. It implies `details`."
        - name: details
          in: query
          schema: {type: boolean, default: false}
          description: "Add the fields `received_messages`, `received_files`, `hidden_replies`, `room_names` and `room_names_omitted`."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "200":
          description: OK.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Erasure'}
              example: {uuid: 019b7a2e-5c41-7d3a-9f06-2b8e41c7d905, login: alice, name: Alice Smith, account: true, messages: 214, reactions: 31, files: 4, public_messages: 2, public_messages_left: 0, predecessors: []}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/signups:
    get:
      operationId: listSignups
      tags: [identities]
      summary: List sign-up links
      description: >-
        Returns a page of links in order of creation, without their secrets.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: limit
          in: query
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
          description: "The maximum number of items in a page."
        - name: after
          in: query
          schema: {type: string}
          description: "The `next` value of the previous response."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Signups'}
              example: {signups: [{id: 5b0c1f0e-7c1d-4a53-9d27-3f6f8a1e42b9, state: active, groups: [{uuid: 019c1363-2a40-7d11-8c55-0e6b1f9a7c03, name: choir}], uses: 30, used: 0, approve: null, needs_approval: false, created_at: '2026-01-31T09:30:00.000Z', expires_at: '2026-03-02T09:30:00.000Z'}], next: null}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    post:
      operationId: addSignup
      tags: [identities]
      summary: Create a sign-up link
      description: >-
        Returns a link with which visitors create their own accounts, also on a private server. The link is not shown again. A session must be at most ten minutes old.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewSignup'}
            example: {uses: 30, expires: 30d}
      responses:
        "201":
          description: Created.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Signup'}
              example: {id: 5b0c1f0e-7c1d-4a53-9d27-3f6f8a1e42b9, state: active, groups: [{uuid: 019c1363-2a40-7d11-8c55-0e6b1f9a7c03, name: choir}], uses: 30, used: 0, approve: null, needs_approval: false, created_at: '2026-01-31T09:30:00.000Z', expires_at: '2026-03-02T09:30:00.000Z', url: 'https://id.example.org/#signup=herald_5f1c'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/signups/check:
    post:
      operationId: checkSignup
      tags: [identities]
      summary: Check a sign-up link
      description: >-
        Returns what the link offers, or `signup_invalid` with a `reason`. The check spends no use.
      security: []
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/SignupCheck'}
            example: {signup: herald_5f1c}
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/SignupOffer'}
              example: {needs_approval: false, groups: [{uuid: 019c1363-2a40-7d11-8c55-0e6b1f9a7c03, name: choir}], password_min: 8}
        "400":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/signups/verify:
    post:
      operationId: verifySignup
      tags: [identities]
      summary: Verify the address of a sign-up
      description: >-
        Works like `POST /v1/verifications`, with the receipt of the sign-up in place of credentials.
      security: []
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/SignupProof'}
            example: {link: herald_5f1c, receipt: c07b}
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Identity'}
              example: {uuid: 3f2b8c1e-7a54-4d09-9b6e-2c81d5f0a437, login: alice, name: Alice Smith, created_at: '2026-01-31T09:30:00.000Z', modified_at: '2026-01-31T09:30:00.000Z', created_from: 192.0.2.10}
        "400":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/signups/{id}:
    delete:
      operationId: deleteSignup
      tags: [identities]
      summary: Delete a sign-up link
      description: >-
        Ends the link. Its accounts and its waiting requests remain.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: id
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The `id` of the link or the request."
        - name: Idempotency-Key
          in: header
          schema: {type: string, minLength: 1, maxLength: 255}
          description: "Makes retries safe. For one day, repeating the request with the same key returns the original response and does not apply the change again."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/signup-requests:
    get:
      operationId: listSignupRequests
      tags: [identities]
      summary: List sign-up requests
      description: >-
        Returns a page of the requests that await approval, oldest first.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: limit
          in: query
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
          description: "The maximum number of items in a page."
        - name: after
          in: query
          schema: {type: string}
          description: "The `next` value of the previous response."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/SignupRequests'}
              example: {requests: [{id: 019c1364-1b2c-7e4f-a1d0-6c2e9b7d5f18, login: alice, name: Alice Smith, email: '', groups: [{uuid: 019c1363-2a40-7d11-8c55-0e6b1f9a7c03, name: choir}], signup: 5b0c1f0e-7c1d-4a53-9d27-3f6f8a1e42b9, created_from: 192.0.2.7, created_at: '2026-01-31T09:30:00.000Z', expires_at: '2026-03-02T09:30:00.000Z'}], next: null}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/signup-requests/{id}:
    post:
      operationId: approveSignupRequest
      tags: [identities]
      summary: Approve a sign-up request
      description: >-
        Creates the account in its groups and rooms, and tells its user by e-mail. If the login has been taken, the request keeps waiting.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: id
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The `id` of the link or the request."
        - name: guest
          in: query
          schema: {type: boolean}
          description: "Admins only. A list has only the guests, or with `false` only the other users. An approval creates a guest."
        - name: Idempotency-Key
          in: header
          schema: {type: string, minLength: 1, maxLength: 255}
          description: "Makes retries safe. For one day, repeating the request with the same key returns the original response and does not apply the change again."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "201":
          description: Created.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Identity'}
              example: {uuid: 3f2b8c1e-7a54-4d09-9b6e-2c81d5f0a437, login: alice, name: Alice Smith, created_at: '2026-01-31T09:30:00.000Z', modified_at: '2026-01-31T09:30:00.000Z', created_from: 192.0.2.10}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    delete:
      operationId: rejectSignupRequest
      tags: [identities]
      summary: Reject a sign-up request
      description: >-
        Deletes the request. Its link does not get the use back.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: id
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The `id` of the link or the request."
        - name: Idempotency-Key
          in: header
          schema: {type: string, minLength: 1, maxLength: 255}
          description: "Makes retries safe. For one day, repeating the request with the same key returns the original response and does not apply the change again."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/unix:
    get:
      operationId: listUnixEntries
      tags: [identities]
      summary: List Unix accounts and groups
      description: >-
        Returns a page of entries in the order of their IDs, or only the entry of one user or group.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: user
          in: query
          schema: {type: string}
          description: "The login or UUID of a user."
        - name: group
          in: query
          schema: {type: string}
          description: "The name or UUID of a group."
        - name: limit
          in: query
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
          description: "The maximum number of items in a page."
        - name: after
          in: query
          schema: {type: string}
          description: "The `next` value of the previous response."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/UnixEntries'}
              example: {entries: [{uuid: 0198c5a2-7b1e-7c3d-9f40-5a6b7c8d9e0f, login: bob, name: bob, id: 20001, home: /home/bob, shell: /bin/bash}], next: null}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    post:
      operationId: addUnixEntry
      tags: [identities]
      summary: Add a Unix account or group
      description: >-
        Gives one user or group a Unix name and ID. Admin tokens cannot change entries, and a session must be at most ten minutes old.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewUnixEntry'}
            example: {user: bob}
      responses:
        "201":
          description: Created.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/UnixEntry'}
              example: {uuid: 0198c5a2-7b1e-7c3d-9f40-5a6b7c8d9e0f, login: bob, name: bob, id: 20001, home: /home/bob, shell: /bin/bash}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/unix-candidates:
    get:
      operationId: listUnixCandidates
      tags: [identities]
      summary: List members without a Unix account
      description: >-
        Returns a page of the members of `group` who have no Unix account.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: group
          in: query
          schema: {type: string}
          description: "The name or UUID of a group."
        - name: limit
          in: query
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
          description: "The maximum number of items in a page."
        - name: after
          in: query
          schema: {type: string}
          description: "The `next` value of the previous response."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/UnixCandidates'}
              example: {users: [{uuid: 0198c5a2-7b1e-7c3d-9f40-5a6b7c8d9e0f, login: bob}], next: null, admitted: true}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/unix/{uuid}:
    get:
      operationId: getUnixEntry
      tags: [identities]
      summary: Get a Unix account or group
      description: >-
        Returns the entry of the user or group with this UUID.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/UnixEntry'}
              example: {uuid: 0198c5a2-7b1e-7c3d-9f40-5a6b7c8d9e0f, login: bob, name: bob, id: 20001, home: /home/bob, shell: /bin/bash}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    patch:
      operationId: modifyUnixEntry
      tags: [identities]
      summary: Update a Unix account or group
      description: >-
        Updates the fields that the body contains. The previous name, ID and home stay reserved.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/UnixChange'}
            example: {shell: /bin/bash}
          application/merge-patch+json:
            schema: {$ref: '#/components/schemas/UnixChange'}
      responses:
        "200":
          description: OK.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/UnixEntry'}
              example: {uuid: 0198c5a2-7b1e-7c3d-9f40-5a6b7c8d9e0f, login: bob, name: bob, id: 20001, home: /home/bob, shell: /bin/bash}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    delete:
      operationId: deleteUnixEntry
      tags: [identities]
      summary: Delete a Unix account or group
      description: >-
        Removes the entry from the hosts. Its name, ID and home stay reserved for the same user or group.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/identities/{uuid}/history:
    get:
      operationId: listAccountHistory
      tags: [identities]
      summary: List what happened to an account
      description: >-
        Returns the account's sign-ins and changes, newest first. Access tokens and app passwords cannot read them.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: limit
          in: query
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
          description: "The maximum number of items in a page."
        - name: after
          in: query
          schema: {type: string}
          description: "The `next` value of the previous response."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/AccountHistory'}
              example: {events: [{at: '2026-03-02T09:00:00.000Z', event: credential_added, by: {kind: user}, address: 192.0.2.7, detail: {kind: app_password, label: Phone}, count: 1, first_at: '2026-03-02T09:00:00.000Z'}], next: null}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/identities/{uuid}/remaining-access:
    get:
      operationId: getRemainingAccess
      tags: [identities]
      summary: List the access that outlives a user
      description: >-
        Returns what disabling the user ends, and what Herald cannot end. It works before and after the disabling. To summarize several users, join the `names` of each `kind`.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RemainingAccess'}
              example: {access: [{kind: ldap_apps, remains: true, title: Sessions and API keys in LDAP applications, names: [wiki], advice: Disable the user in each application.}]}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/admin-tokens:
    get:
      operationId: listAdminTokens
      tags: [identities]
      summary: List admin tokens
      description: >-
        Returns the admin tokens without their secrets, oldest first. Only `herald admin` on the server creates them.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: limit
          in: query
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
          description: "The maximum number of items in a page."
        - name: after
          in: query
          schema: {type: string}
          description: "The `next` value of the previous response."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/AdminTokens'}
              example: {tokens: [{id: 3e1b7c90-52d4-4a6f-8b03-9d7a41c6e258, label: prometheus, scopes: [metrics], created_at: '2026-03-02T09:00:00.000Z'}], next: null}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/admin-tokens/{id}:
    delete:
      operationId: revokeAdminToken
      tags: [identities]
      summary: Revoke an admin token
      description: >-
        Has the same effects as `herald admin token revoke`. Only an admin user may send it, so every token gets 403. A session must be at most ten minutes old. It ignores `Idempotency-Key`.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: id
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The `id` of the admin token."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/notify/email:
    get:
      operationId: getEmailNotifications
      tags: [activities]
      summary: Get the switch for e-mail notifications
      description: >-
        E-mails about missed messages start as on. They also need a verified address.
      security: [{account: []}, {session: []}]
      parameters:
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/EmailNotifications'}
              example: {enabled: true, available: true}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    put:
      operationId: setEmailNotifications
      tags: [activities]
      summary: Turn e-mail notifications on or off
      description: >-
        Controls the e-mails about missed messages.
      security: [{account: []}, {session: []}]
      parameters:
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/EmailNotificationsChoice'}
            example: {enabled: false}
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/identities/{uuid}/status:
    get:
      operationId: getUserStatus
      tags: [activities]
      summary: Get a user's status
      description: >-
        Needs a user who can look the account up, or who shares a group or a direct conversation with it. Parts that have ended are omitted, and a user whom the owner has blocked gets an empty object.
      security: [{account: []}, {session: []}, {accessToken: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/UserStatus'}
              example: {text: Away until Monday, paused_until: '2027-01-11T08:00:00Z'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    put:
      operationId: setUserStatus
      tags: [activities]
      summary: Set a status or pause notifications
      description: >-
        Replaces the user's own status.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/UserStatusUpdate'}
            example: {text: At lunch}
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
    delete:
      operationId: deleteUserStatus
      tags: [activities]
      summary: Delete a status
      description: >-
        Removes the text and ends the pause. It needs the user or an admin.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "The UUID of the user or group."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "How many nodes must have the write on disk before the response: `majority`, `all` (every online node) or a number."
      responses:
        "204":
          description: No Content.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/retention:
    get:
      operationId: previewRetention
      tags: [settings]
      summary: Count what a limit would delete
      description: >-
        Compares `value` with the present limit of a setting, or with the `max_age` of the room in `to`, and counts the messages and files that it would delete within a minute. It changes nothing.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: setting
          in: query
          schema: {enum: [herald.history.size, herald.history.age, herald.files.age]}
          description: "The limit to change, by default `herald.history.age`."
        - name: to
          in: query
          schema: {type: string}
          description: "The name or UUID of a room, instead of `setting`."
        - name: value
          in: query
          schema: {type: string}
          description: "The new limit, or else the default. For a room, `0` counts all its messages."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RetentionPreview'}
              example: {lowers: true, present: null, proposed: 604800000, messages: 1520, files: 12}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/group-names:
    get:
      operationId: listGroupNames
      tags: [activities]
      summary: List the groups that can be mentioned
      description: >-
        Returns the first 100 names in alphabetical order. A user whom the option `directory` does not let look up other users gets only their own groups.
      security: [{account: []}, {session: []}]
      parameters:
        - name: begins
          in: query
          schema: {type: string}
          description: "The start of the name, in any case."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      responses:
        "200":
          description: OK.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/GroupNames'}
              example: {names: [backend, support]}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
  /v1/proofs:
    post:
      operationId: createProof
      tags: [sessions]
      summary: Redeem a provider's code
      description: >-
        Finishes a sign-in at the upstream provider. It keeps the connected account from lapsing, or enables it after a lapse. The proof lasts five minutes, and one challenge opens one session.
      security: [{}, {session: []}]
      parameters:
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "A database revision (EPOCH.CLOCK) from an earlier response. The server waits until it has reached this revision."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "The consistency level for reads."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewProof'}
            example: {challenge: q0Zr8yT1, state: k3xw7a, code: 4-0AbCd}
      responses:
        "201":
          description: Created.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Proof'}
              example: {proof: Zk81pQw2, connected: true, label: alice@example.org, login: alice}
        "400":
          $ref: '#/components/responses/Problem'
        "401":
          $ref: '#/components/responses/Problem'
        "403":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
components:
  headers:
    Replayed:
      description: >-
        A request with this Idempotency-Key was already processed, and this is its original response.
      schema: {const: "true"}
    Copies:
      description: >-
        The number of nodes that have the write on disk. Sent when Herald-Write-Concern requested more than a majority.
      schema: {type: integer, format: int32, minimum: 1}
    Away:
      description: The offline nodes. Sent together with Herald-Copies.
      schema: {type: string}
    Checksum:
      description: The CRC-32 of the whole file, even for a range.
      schema: {type: integer, format: int64, minimum: 0}
  responses:
    Problem:
      description: An error, with its cause and remedy.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          example: {type: 'urn:herald:problem:login_taken', status: 409,
            title: Login already taken, code: login_taken, field: login,
            detail: another account has this login; choose another login}
  securitySchemes:
    account: {type: http, scheme: basic, description: "A user's login and password."}
    admin: {type: http, scheme: bearer, description: "An admin token without scopes. An admin's login and password are also accepted."}
    scopedToken: {type: http, scheme: bearer, description: "An admin token that has scopes."}
    accessToken: {type: http, scheme: bearer, description: "An access token with the scope `stream`."}
    session: {type: apiKey, in: cookie, name: herald_3781, description: "The cookie that `signIn` sets. Its name ends with the port of the request."}
  schemas:
    Uuid: {type: string, pattern: '^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$'}
    Time: {type: string, pattern: '^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$'}
    Login:
      type: string
      minLength: 1
      description: >-
        1 to 64 characters without white space, control or invisible characters; stored as NFC.
        Unique, ignoring case. "anonymous" is reserved. A new login has no colon.
    ImageVersion:
      type: integer
      format: int64
      description: The version of an avatar or of the logo. The field is absent if there is no image.
    Expiry:
      type: [string, 'null']
      description: >-
        When the account expires: an RFC 3339 time, a date (its end in UTC), or null for never.
        Only admins can set it, and an admin cannot have it. Enabling an account removes a past time.
      examples: ['2037-07-31']
    Identity:
      type: object
      required: [uuid, login, name, created_at, modified_at, created_from]
      properties:
        uuid: {$ref: '#/components/schemas/Uuid'}
        login: {$ref: '#/components/schemas/Login'}
        name: {type: string, description: "The full name. May be empty."}
        first_name: {type: string, description: "The first name. Absent if none was given."}
        last_name: {type: string, description: "The last name. Absent if none was given."}
        job_title: {type: string, description: "The job title. Absent if none was given."}
        created_at: {$ref: '#/components/schemas/Time'}
        modified_at: {$ref: '#/components/schemas/Time'}
        created_from: {type: string, description: "The IP address of the client that created the account."}
        email: {type: string, description: "Absent if not set. Only the user and admins see `email`, `email_verified`, `disabled`, `expires_at` and `admin`."}
        email_verified: {const: true, description: "An admin has verified the address. Only one account can have a given address verified."}
        disabled: {const: true, description: "The user cannot authenticate."}
        expires_at: {$ref: '#/components/schemas/Time'}
        provider_subject: {type: string, description: The ID at the provider. It is private.}
        provider_issuer: {type: string, description: The provider that has issued the subject.}
        lapses_at: {$ref: '#/components/schemas/Time'}
        other_provider: {type: string, description: The subject's issuer if it is not the server's.}
        lapsed: {const: true, description: Disabled until the provider confirms the user again.}
        admin: {const: true}
        avatar: {$ref: '#/components/schemas/ImageVersion'}
        bot: {const: true, description: "Incoming webhooks can post as this account."}
        guest: {const: true, description: The user has only the rooms and groups that others gave.}
        groups: {type: array, items: {type: string}, description: "The names of the user's groups. Present if the `groups` parameter is true."}
        has_password: {type: boolean, description: Present if the `has_password` parameter is true.}
        last_active:
          type: [string, 'null']
          format: date
          description: The day in UTC, or null if none is recorded. Present if `activity` is true.
        not_active_since:
          type: string
          format: date
          description: When recording began, if the user is older and `last_active` is null.
        second_factors:
          type: array
          items: {type: string, x-extensible-enum: [totp, passkey]}
          description: Present if `activity` is true.
        password_hash:
          type: [string, 'null']
          description: "Present if the `secrets` parameter is true. Null if the user has no password, or has a second factor. In the second case, `has_password` is present."
        verification: {$ref: '#/components/schemas/SignupVerification'}
    IdentityPage:
      type: object
      required: [identities, next]
      properties:
        identities: {type: array, items: {$ref: '#/components/schemas/Identity'}}
        next: {type: [string, 'null'], description: "Pass this as `after` to get the next page. Null on the last page."}
    IdentityOrPage:
      oneOf:
        - $ref: '#/components/schemas/Identity'
        - $ref: '#/components/schemas/IdentityPage'
    NewIdentity:
      type: object
      additionalProperties: false
      required: [login]
      properties:
        login: {$ref: '#/components/schemas/Login'}
        name: {type: [string, 'null'], description: "At most 256 bytes, no control characters."}
        first_name: {type: [string, 'null'], description: "The first name, with the limits of `name`, or null for none. Only admins can change it on an existing account."}
        last_name: {type: [string, 'null'], description: "The last name, with the limits of `name`, or null for none. Only admins can change it on an existing account."}
        job_title: {type: [string, 'null'], description: "The job title, with the limits of `name`, or null for none. Only admins can change it on an existing account."}
        password:
          type: [string, 'null']
          description: 1 to 1024 bytes, or null for no password.
        password_hash: {$ref: '#/components/schemas/PasswordHash'}
        email: {type: [string, 'null'], description: "At most 254 bytes."}
        email_verified: {type: boolean, description: "Only admins can set `email_verified`, `disabled` and `admin`."}
        disabled: {type: boolean}
        expires_at: {$ref: '#/components/schemas/Expiry'}
        admin: {type: boolean, description: "Only an admin account can set this field. An admin token cannot."}
        bot: {type: boolean, description: "Only admins can create a bot. The field cannot change."}
        guest: {type: boolean, description: Only admins can create a guest.}
        provider_subject: {$ref: '#/components/schemas/Subject'}
        signup:
          type: string
          description: A sign-up link's secret. It needs `password` or `proof`.
        proof:
          type: string
          description: From `POST /v1/proofs`. It gives a subject and an address, but no password.
        uuid:
          type: string
          description: "The UUID of an account migrated from another server. Setting `uuid`, `created_at`, `modified_at` or `created_from` requires an admin token."
        created_at: {$ref: '#/components/schemas/Time'}
        modified_at: {$ref: '#/components/schemas/Time'}
        created_from: {type: string, description: At most 64 printable ASCII characters.}
    Import:
      type: object
      required: [columns, first, made, present, refused, no_password, lines, next]
      properties:
        separator: {type: string, description: "The field separator detected in a CSV file."}
        columns:
          type: array
          items:
            type: object
            required: [name]
            properties: {name: {type: string}, is: {type: string, description: "The field that the column maps to. Absent if the column is ignored."}}
        first: {type: array, maxItems: 5, items: {$ref: '#/components/schemas/Listed'}}
        made: {type: integer, format: int32, description: "The number of users created. All counts cover this request only."}
        present: {type: integer, format: int32, description: "The number of users that already exist with the same name."}
        refused: {type: integer, format: int32}
        no_password: {type: integer, format: int32, description: "The number of created users that have neither a password nor a provider_subject."}
        disabled: {type: integer, format: int32, description: The number of created accounts that are disabled.}
        joined: {type: integer, format: int32, description: The number of existing accounts that get a new group.}
        updated: {type: integer, format: int32, description: The number of existing accounts that `update` changes.}
        changed: {type: integer, format: int32, description: "Like `updated`, without the accounts that only leave a group."}
        left: {type: integer, format: int32, description: The number of memberships that end.}
        new_groups: {type: array, maxItems: 1000, items: {type: string}, description: The groups that are created.}
        missing: {type: integer, format: int32, description: "With `moves`, the number of enabled users who are not in the file, without admins, bots and applications' accounts. Guests count only if the file has a guest. Absent if a line is unreadable."}
        first_missing: {type: array, maxItems: 20, items: {type: string}, description: The logins of the first of these users.}
        without_password:
          type: array
          description: The UUIDs of the file's enabled users who have no password. Empty in a preview.
          items: {type: string}
        notes:
          type: array
          maxItems: 1000
          description: "Existing accounts that change or get a new group, and values of the file that are not applied."
          items:
            type: object
            required: [line, login, why]
            properties: {line: {type: integer, format: int32}, login: {type: string}, why: {type: string}, code: {type: string, description: "It is `sub_dropped` or `id_dropped` if `columns` could keep a `sub` or an `id` as the UUID, `factor_dropped` if a second factor and the password are lost, `disabled` if a refused line disables the account, or `status` if the note explains the status of a guest, a leaver or an expired account."}}
        lines:
          type: array
          maxItems: 1000
          description: "The rejected lines, each with the reason."
          items:
            type: object
            required: [line, login, why]
            properties: {line: {type: integer, format: int32}, login: {type: string}, why: {type: string}, code: {type: string, description: "It is `login_taken` if `update` could apply the line, or `self_registered` if it needs `allow_self_registered`."}}
        next: {type: [string, 'null'], description: "Pass this as `after` to continue the import. Null when it is complete."}
        trouble: {type: string, description: "The error that stopped the import before the end of the file."}
        trouble_code: {type: string, description: "It is `ambiguous_login` or `password_digests` if a choice in `columns` lets the import continue."}
    Listed:
      type: object
      required: [login, name, email, groups, password]
      properties:
        login: {type: string}
        name: {type: string}
        first_name: {type: string, description: "The first name. Absent if none was given."}
        last_name: {type: string, description: "The last name. Absent if none was given."}
        job_title: {type: string, description: "The job title. Absent if none was given."}
        email: {type: string}
        groups: {type: array, items: {type: string}}
        password: {type: boolean, description: "Whether the file has a password for the user."}
        disabled: {type: boolean, description: Present if the file marks the user as disabled.}
        guest: {type: boolean, description: Present if the file marks the user as a guest.}
        provider_subject: {type: string, description: Present if the file has one for the user.}
        expires_at: {type: string, format: date-time, description: Present if the file has a date.}
    PasswordHash:
      type: string
      description: >-
        A password hash from another product, sent instead of `password`. Requires an admin token.
        docs/reference/import-formats.md lists the supported formats.
    IdentityPatch:
      type: object
      additionalProperties: false
      minProperties: 1
      properties:
        login: {$ref: '#/components/schemas/Login'}
        name: {type: [string, 'null'], description: "A new full name removes `first_name` and `last_name`, unless the request has one of them."}
        first_name: {type: [string, 'null'], description: "The first name, with the limits of `name`, or null for none. Only admins can change it on an existing account."}
        last_name: {type: [string, 'null'], description: "The last name, with the limits of `name`, or null for none. Only admins can change it on an existing account."}
        job_title: {type: [string, 'null'], description: "The job title, with the limits of `name`, or null for none. Only admins can change it on an existing account."}
        password:
          type: [string, 'null']
          description: Null removes the password.
        remove_ssh_keys:
          const: true
          description: Without it, users who change their own password keep their SSH keys.
        password_hash: {$ref: '#/components/schemas/PasswordHash'}
        email: {type: [string, 'null']}
        email_verified: {type: boolean, description: "Setting this to true requires `email` in the same request."}
        disabled: {type: boolean}
        expires_at: {$ref: '#/components/schemas/Expiry'}
        admin: {type: boolean}
        guest: {type: boolean, description: A change ends the user's sessions. Admins only.}
        provider_subject: {$ref: '#/components/schemas/Subject'}
    SignIn:
      type: object
      additionalProperties: false
      oneOf:
        - {required: [login, password]}
        - {required: [link, password]}
        - {required: [passkey]}
        - {required: [proof]}
      properties:
        login: {$ref: '#/components/schemas/Login'}
        link: {type: string, description: "The text after `#link=` in a password reset link. The request then sets the password, or with `proof` connects the account."}
        proof: {type: string, description: From `POST /v1/proofs`. It opens one session.}
        connect: {type: boolean, description: "With `proof`, first connects the account of the session cookie, which removes its password and passkeys."}
        password: {type: string}
        code: {type: string, description: "A code from the authenticator app, or a recovery code."}
        passkey: {$ref: '#/components/schemas/Passkey'}
        keep: {type: boolean, default: false, description: "If true, the session survives closing the browser, and use extends it. The settings `herald.session.*` have the lifetimes."}
    Session:
      type: object
      required: [uuid, login, admin, until]
      properties:
        uuid: {$ref: '#/components/schemas/Uuid'}
        login: {$ref: '#/components/schemas/Login'}
        admin: {type: boolean}
        guest: {const: true}
        needs_second_factor: {const: true, description: "The session lacks a second factor that the server requires. Without `second_factor_step`, that withholds only an admin's rights."}
        second_factor_step: {enum: [set_up, sign_in], description: "The session can only enrol or sign out. With `sign_in`, the account already has a factor, and the user must sign in with it."}
        until: {$ref: '#/components/schemas/Time'}
        id: {$ref: '#/components/schemas/Uuid'}
        kept: {type: boolean, description: "Whether the session was created with `keep`."}
        connected: {const: true, description: The account signs in through the provider.}
        lapses_at: {$ref: '#/components/schemas/Time'}
        renew: {const: true, description: A new proof would postpone `lapses_at`.}
        renew_every: {type: integer, format: int64, description: The seconds between two renewals.}
        lapses_soon: {const: true, description: At most a quarter of `provider_lapse` is left.}
        from_signup: {const: true, description: The account was created through a sign-up link.}
        signup_requests:
          description: For admins, the number of sign-ups that await approval. Omitted if 0.
          type: integer
          format: int32
        lifetimes:
          description: The settings `herald.session.*` that apply to a new session, in seconds.
          type: object
          required: [length, keep, max]
          properties:
            length: {type: integer, format: int64}
            keep: {type: integer, format: int64}
            max: {type: integer, format: int64}
    Link:
      type: object
      required: [address, until]
      properties:
        address: {type: string, description: "The URL of the link. It contains a secret token."}
        until: {$ref: '#/components/schemas/Time'}
    Sessions:
      type: object
      required: [sessions]
      properties:
        sessions:
          type: array
          items:
            type: object
            required: [id, client, address, since, until, self]
            properties:
              id: {$ref: '#/components/schemas/Uuid'}
              client: {type: string, description: "The browser and operating system, such as `Firefox, Windows`. May be empty."}
              address: {type: string, description: "The IP address from which the user signed in."}
              since: {$ref: '#/components/schemas/Time'}
              until: {$ref: '#/components/schemas/Time'}
              self: {type: boolean, description: "Whether this session sent the request."}
              kept: {type: boolean, description: "Whether the session was created with `keep`."}
              extended_at: {$ref: '#/components/schemas/Time'}
    Group:
      type: object
      required: [uuid, name, members, created_at, modified_at]
      properties:
        uuid: {$ref: '#/components/schemas/Uuid'}
        name: {type: string, description: "1 to 64 characters. Unique, ignoring case."}
        members: {type: integer, format: int32, minimum: 0, description: "The number of members."}
        speakers: {type: string, description: "The UUID of a group. Only members who are also in that group can post. If absent, all members can post."}
        rooms: {type: array, items: {type: string}, description: "The names of the user rooms that its members join. Present only for admins, and if there are any."}
        history: {type: boolean, description: "False means that messages are only delivered live."}
        past: {enum: [joined, all], description: "`all` shows new members the earlier messages."}
        max_age: {type: [string, 'null'], description: "How long messages are kept, such as `90d`."}
        moderator: {const: true, description: "Present only in the list of a user's groups."}
        muted: {const: true, description: "The user cannot post in this group. Present only in the list of a user's groups."}
        created_at: {$ref: '#/components/schemas/Time'}
        modified_at: {$ref: '#/components/schemas/Time'}
    GroupPage:
      type: object
      required: [groups, next]
      properties:
        groups: {type: array, items: {$ref: '#/components/schemas/Group'}}
        next: {type: [string, 'null']}
    GroupOrPage:
      oneOf:
        - $ref: '#/components/schemas/Group'
        - $ref: '#/components/schemas/GroupPage'
    NewGroup:
      type: object
      additionalProperties: false
      required: [name]
      properties:
        name: {type: string}
        speakers: {type: [string, 'null'], description: "The UUID of the group whose members can post, or null to let all members post."}
        rooms: {type: [array, 'null'], maxItems: 64, items: {type: string}, description: "The names or UUIDs of open user rooms, which its members join."}
        history: {type: boolean}
        past: {enum: [joined, all]}
        max_age: {type: [string, 'null'], description: "null means the setting `herald.history.age`."}
    GroupPatch:
      type: object
      additionalProperties: false
      minProperties: 1
      properties:
        name: {type: string}
        speakers: {type: [string, 'null']}
        rooms: {type: [array, 'null'], maxItems: 64, items: {type: string}, description: "Replaces the list. The members join the rooms that are new in it."}
        history: {type: boolean}
        past: {enum: [joined, all]}
        max_age: {type: [string, 'null'], description: "null means the setting `herald.history.age`."}
    Membership:
      type: object
      additionalProperties: false
      description: An omitted field stays unchanged.
      properties:
        muted: {type: boolean, description: "Whether the member is barred from posting."}
        moderator: {type: boolean, description: "Whether the member can delete messages and mute."}
    MemberPage:
      type: object
      required: [members, next]
      properties:
        members:
          type: array
          items:
            type: object
            required: [uuid, login, name]
            properties:
              uuid: {$ref: '#/components/schemas/Uuid'}
              login: {$ref: '#/components/schemas/Login'}
              name: {type: string}
              avatar: {$ref: '#/components/schemas/ImageVersion'}
              online: {type: boolean}
              status: {$ref: '#/components/schemas/UserStatus'}
              position: {type: integer, format: int64, description: Sorts by the time of joining.}
              muted: {const: true}
              moderator: {const: true}
              guest: {const: true}
              disabled: {const: true}
        next: {type: [string, 'null']}
    Setting:
      type: object
      required: [key, version, size, modified_at]
      properties:
        key: {type: string}
        version: {type: integer, format: int64, minimum: 1}
        size: {type: integer, minimum: 0, maximum: 65536}
        modified_at: {$ref: '#/components/schemas/Time'}
    SettingPage:
      type: object
      required: [settings, next]
      properties:
        settings: {type: array, items: {$ref: '#/components/schemas/Setting'}}
        in_force:
          description: The values that apply, for the keys whose default depends on the server.
          type: object
          additionalProperties: {type: string}
        next: {type: [string, 'null']}
    Health:
      type: object
      required: [status]
      properties:
        status: {enum: [live, ready]}
        trouble: {type: string, description: "The problems that do not affect readiness."}
    About:
      type: object
      required: [name, version, registration, anonymous, max_message, has_admin]
      properties:
        name: {type: string}
        site_name: {type: string, description: The setting `herald.name`. Absent if unset or invalid.}
        logo: {$ref: '#/components/schemas/ImageVersion'}
        address: {type: string, description: The option `address`. Absent if unset.}
        private: {type: boolean, description: Present if the server is private.}
        mail: {type: boolean, description: Present if the server can send e-mail.}
        provider: {type: string, description: The name of the upstream OpenID provider. Absent without one.}
        provider_issuer: {type: string, description: That provider's issuer.}
        public_stream: {type: boolean, description: Present only while `herald.public_stream` is off.}
        stream_port: {type: integer, format: int32, description: The TCP port of the stream protocol.}
        stream_tls: {type: boolean, description: Whether that port accepts TLS.}
        stream_key: {type: string, description: That port's key fingerprint. Only with `tls = auto`.}
        version: {type: string}
        registration: {enum: [open, admin], description: "The value of the option `registration`."}
        anonymous: {enum: [accept, refuse]}
        self_service: {enum: [all, password]}
        password_min: {type: integer, format: int32}
        web: {enum: ['yes', 'no']}
        max_message: {type: integer, format: int32, description: "The maximum message size in bytes."}
        has_admin: {type: boolean, description: Whether an enabled admin has a password.}
        accounts: {type: integer, format: int32, description: The number of users. Only with `metrics = public`.}
        connections: {type: integer, format: int32, description: Open connections. Only with `metrics = public`.}
    Servers:
      type: object
      required: [servers]
      properties:
        servers:
          type: array
          items:
            type: object
            required: [id, parent, name, state, address, clients, version]
            properties:
              id: {type: string, description: "The server ID in the server protocol."}
              parent: {type: string, description: "The `id` of the parent server. For a server that is not directly linked, the `id` of the neighbour through which it is reached. Empty if there is none."}
              name: {type: string, description: "The name of a cluster node or of the responding server. For other servers, the address."}
              state: {enum: [coordinator, follower, joining, away, linked], description: "`linked` means a server that has its own database."}
              address: {type: string, description: "The HOST:PORT for clients. May be empty."}
              clients: {type: integer, format: int32, description: "The number of logged-in TCP clients."}
              subscribers: {type: integer, format: int32, description: "The number of subscribers over TCP, SSE and WebSocket. Only for the responding server."}
              version: {type: string, description: "The version of a cluster node or of the responding server. Empty for other servers."}
    Load:
      type: object
      required: [cores, numbers, steps]
      properties:
        cores: {type: integer, format: int32, description: "The number of CPU cores."}
        numbers:
          type: array
          description: "The names of the values in each step. Later versions may append more."
          prefixItems: [{const: at}, {const: activities}, {const: sign_ins}, {const: wrong}, {const: cpu_ms}, {const: listeners}, {const: connections}, {const: sent_us}, {const: disk_free}, {const: away}]
        steps:
          type: array
          maxItems: 360
          description: >-
            Samples, oldest first. `at` is the end of the interval in Unix milliseconds.
            Totals for the interval: `activities` (public messages), `sign_ins` (successful logins),
            `wrong` (failed logins) and `cpu_ms` (CPU time). Values at its end: `listeners`
            (subscribers), `connections`, `sent_us` (p99 fan-out latency in microseconds),
            `disk_free` (bytes) and `away` (offline cluster nodes). The last number is the total
            `room_messages` (stored room and direct messages).
          items: {type: array, items: {type: integer, format: int64}}
    JoinToken:
      type: object
      required: [token]
      properties: {token: {type: string, description: "The join token. Keep it secret."}}
    Change:
      description: "The data of one event in the change feed."
      type: object
      required: [clock, kind, at]
      properties:
        clock: {type: string, pattern: '^\d+\.\d+$'}
        kind:
          type: string
          x-extensible-enum: [create, modify, delete, setting_put, setting_delete,
            token_add, token_revoke, group_add, group_modify,
            group_delete, member_add, member_remove, app_add, app_modify, app_secret, app_delete,
            webhook_add, webhook_modify, webhook_delete,
            credential_add, credential_remove, credential_reset, login_release]
        at: {$ref: '#/components/schemas/Time'}
        uuid: {$ref: '#/components/schemas/Uuid'}
        login: {type: string}
        name: {type: string}
        key: {type: string}
        app: {type: string}
        webhook: {type: string}
        group: {$ref: '#/components/schemas/Uuid'}
        member: {$ref: '#/components/schemas/Uuid'}
        sets:
          type: array
          items: {type: string, x-extensible-enum: [login, name, password, email, disabled, admin, guest, expires_at, provider_subject, lapsed, first_name, last_name, job_title]}
    ChangeEvents:
      description: The data of the events in the change feed. An event is named after its `kind`.
      type: object
      additionalProperties: {$ref: '#/components/schemas/Change'}
    Cluster:
      type: object
      required: [id, epoch, clock, majority, election, coordinator, members]
      properties:
        id: {type: string, description: "The cluster ID, which is the same on all nodes."}
        epoch: {type: integer, format: int64}
        clock: {type: integer, format: int64, description: "The database revision of the responding node."}
        majority: {type: boolean, description: "Whether the cluster has quorum and can accept writes."}
        election: {enum: [stable, bully, random, rank, chain], description: "The algorithm that elects the coordinator."}
        coordinator: {type: string, description: "The name of the coordinator. Empty if there is none."}
        members: {type: array, items: {$ref: '#/components/schemas/Member'}}
        chain: {type: array, items: {type: string}, description: Only with the election `chain`.}
        redundancy:
          type: object
          description: Present once this node has had quorum for three seconds.
          required: [copies, tolerated_failures, summary]
          properties:
            copies:
              type: integer
              format: int32
              description: An acknowledged write is on at least this many nodes.
            tolerated_failures:
              type: integer
              format: int32
              description: How many more voters can fail, whichever they are, without stopping writes.
            summary: {type: string, description: Both figures in one sentence.}
        trouble: {type: string, description: "A cluster problem and its remedy. Absent if there is none."}
    Removal:
      type: object
      properties:
        warning: {type: string, description: Present if at most two voters remain.}
    Member:
      type: object
      required: [name, rank, role, state, clock, lag_ms, address, http, stream, version]
      properties:
        name: {type: string}
        rank: {type: integer, format: int32, description: "The node number, which is the lowest that was unused when the node joined."}
        role: {enum: [voter, standby], description: "Voters count towards quorum. Standbys do not."}
        state: {enum: [coordinator, follower, joining, away]}
        clock: {type: integer, format: int64}
        lag_ms: {type: integer, format: int64, description: "The replication lag behind the responding node, in milliseconds."}
        address: {type: string, description: "The HOST:PORT for traffic between nodes."}
        http: {type: string, description: "The HOST:PORT of the HTTP API. Empty if it is disabled."}
        stream: {type: string, description: "The HOST:PORT of the stream protocol."}
        version: {type: string}
        number: {type: string, description: The node's random number.}
        fitness:
          type: string
          description: Whether the node is fit to coordinate, or why not.
          x-extensible-enum: [fit, recovering, catching_up, behind, failing, hung, slow_disk, wrong_clock]
        trouble: {type: string, description: "A problem with this node and its remedy. Absent if there is none."}
    AuthorizationRequest:
      type: object
      required: [request]
      additionalProperties: false
      properties:
        request: {type: string, description: The fragment of the login page's URL.}
        confirm: {type: boolean, description: The user has agreed to continue.}
        cancel: {type: boolean, description: The user returns to the application without signing in.}
    Authorization:
      type: object
      required: [step]
      properties:
        step: {enum: [sign_in, confirm, not_admitted, second_factor, sign_out, expired, done]}
        app: {type: string, description: The name of the application.}
        display_name: {type: string, description: Present if the application has a display name.}
        destination: {type: string, description: The registered URI to which the browser will return.}
        protected_site: {type: boolean, description: Present if the sign-in is for a protected site.}
        rooms:
          description: With `confirm`, those rooms of a limited application that the user can read.
          type: array
          items: {type: string}
        unsent_form: {type: boolean, description: Present if a refused form started the sign-in.}
        login: {type: string, description: The user who is signed in.}
        account:
          $ref: '#/components/schemas/Uuid'
          description: With `confirm`, that user. Send it as `Herald-Account` with the confirmation.
        fresh: {type: boolean, description: Present if the upstream provider must ask again.}
        login_hint: {type: string, description: The username that the application suggests.}
        scopes: {type: array, items: {type: string}}
        location:
          type: string
          description: The address to open after `done`, `expired` or a cancelled `sign_out`.
    UserApps:
      type: object
      required: [apps]
      properties:
        apps:
          type: array
          items:
            type: object
            required: [display_name, url, second_factor]
            properties:
              display_name: {type: string, description: The name if there is no display name.}
              url: {type: string, description: The address at which users open the application.}
              second_factor: {type: boolean, description: It refuses password-only sessions.}
              app_passwords: {const: true, description: The user can create app passwords for it.}
              name: {type: string, description: Present with app_passwords or all.}
              lacks:
                type: string
                x-extensible-enum: [second_factor, unix_account]
                description: What the user still needs to open it. Present only with all.
        has_grants:
          const: true
          description: Present if the user is signed in to an application. Admin tokens do not get it.
        public_messages:
          type: boolean
          description: Present if the public stream has messages. The web UI then starts in the chat.
    Grants:
      type: object
      required: [grants]
      properties:
        grants:
          type: array
          items:
            type: object
            required: [id, app, scopes, address, since, refreshed_at, until]
            properties:
              id: {$ref: '#/components/schemas/Uuid'}
              app: {type: string, description: The name of the application.}
              display_name: {type: string, description: Present if the application has one.}
              scopes: {type: array, items: {type: string}}
              address: {type: string, description: The IP address that redeemed the code.}
              since: {type: string, format: date-time}
              refreshed_at: {type: string, format: date-time, description: It may be a day behind.}
              until: {type: string, format: date-time, description: A refresh postpones it.}
    NewAccessToken:
      type: object
      additionalProperties: false
      properties:
        ttl:
          type: [integer, string]
          minimum: 1
          maximum: 86400
          default: 3600
          description: The lifetime in seconds, or a duration such as `15m`. The limit is one day.
    AccessToken:
      type: object
      required: [access_token, token_type, expires_in, scope, uuid, login]
      properties:
        access_token: {type: string}
        token_type: {const: Bearer}
        expires_in: {type: integer, format: int32, description: The lifetime in seconds.}
        scope: {const: stream}
        uuid: {$ref: '#/components/schemas/Uuid'}
        login: {type: string}
    KeyRotation:
      type: object
      additionalProperties: false
      properties:
        now: {type: boolean, default: false, description: Withdraw the old keys at once.}
    Keys:
      type: object
      required: [keys]
      properties:
        keys:
          type: array
          items:
            type: object
            required: [kid, signs_from, withdrawn_at, current]
            properties:
              kid: {$ref: '#/components/schemas/Uuid'}
              signs_from: {type: string, format: date-time}
              withdrawn_at: {type: [string, 'null'], format: date-time}
              current: {type: boolean, description: New ID tokens are signed with this key.}
    AppSettings:
      description: "A new application needs name, and one of groups, everyone and account."
      type: object
      additionalProperties: false
      properties:
        name: {type: string, pattern: '^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$', description: "It cannot change."}
        redirect_uris: {type: array, items: {type: string}, description: "Where sign-in may return to."}
        after_logout_uris: {type: array, items: {type: string}, description: "Where sign-out may return to."}
        groups: {type: array, items: {type: string}, description: "The names of the admitted groups. Requests may use UUIDs."}
        account: {type: [string, 'null'], description: "The login for client_credentials."}
        everyone: {type: boolean, description: "Admits all enabled users, but guests only through groups. To combine the two fields, send both."}
        public: {type: boolean, description: "Has no secret and must use PKCE."}
        stream: {type: boolean, description: "May use the messaging API."}
        directory: {type: boolean, description: "May bind to the LDAP server."}
        require_pkce: {type: boolean, description: "Must use PKCE even with a secret."}
        allow_http: {type: boolean, description: "May have http URIs beyond loopback."}
        second_factor: {type: boolean, description: "Refuses password-only sessions."}
        forward: {type: [string, 'null'], description: "The origin of the site that forward authentication protects."}
        app_passwords: {type: boolean, description: "The site admits its own app passwords."}
        unix: {type: boolean, description: "May read Unix accounts over LDAP."}
        groups_from_rules: {type: boolean, description: "Gets only the groups that rules give."}
        allow_origin: {type: array, items: {type: string}, description: "Other origins that may send unsafe requests to the site."}
        display_name: {type: [string, 'null'], description: "What users see instead of the name."}
        url: {type: [string, 'null'], description: "Where users open the application. The default is forward."}
        backchannel_logout_uri: {type: [string, 'null'], description: "Receives logout tokens. Needs redirect_uris."}
        rooms: {type: [array, 'null'], maxItems: 16, items: {type: string}, description: "The only rooms that its tokens can use. An empty array allows none, and null allows all. Turning on stream needs this field, unless the application has a limit or is only a bot."}
        scopes: {type: array, items: {type: string}, description: "Granted without a request: profile, email and groups."}
        claims: {type: array, maxItems: 32, items: {$ref: '#/components/schemas/ClaimRule'}}
        client_secret: {type: string, description: "Only for a new application, as in AppSecret."}
    AppSecret:
      type: object
      additionalProperties: false
      required: [client_secret]
      properties:
        client_secret: {type: string, description: "32 to 512 printable ASCII characters."}
    ClaimRule:
      type: object
      additionalProperties: false
      required: [name]
      properties:
        name: {type: string, description: "The name of the claim."}
        value: {description: "Any JSON value. A rule has either value or from."}
        from: {type: string, x-extensible-enum: [login, name, email, groups]}
        group: {type: [string, 'null'], description: "The group to which the rule is limited. Requests may use a UUID."}
    AppClaim:
      type: object
      required: [name]
      properties:
        name: {type: string, description: "The name of the claim."}
        value: {description: "Any JSON value. A rule has either value or from."}
        from: {type: string, x-extensible-enum: [login, name, email, groups]}
        group: {type: [string, 'null'], description: "The group to which the rule is limited. Requests may use a UUID."}
    App:
      description: "The fields from forward to claims are present only when they are set."
      type: object
      required: [name, client_id, issuer, redirect_uris, groups, account, created_at, warnings]
      properties:
        name: {type: string, pattern: '^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$', description: "It cannot change."}
        redirect_uris: {type: array, items: {type: string}, description: "Where sign-in may return to."}
        after_logout_uris: {type: array, items: {type: string}, description: "Where sign-out may return to."}
        groups: {type: array, items: {type: string}, description: "The names of the admitted groups. Requests may use UUIDs."}
        account: {type: [string, 'null'], description: "The login for client_credentials."}
        everyone: {type: boolean, description: "Admits all enabled users, but guests only through groups. To combine the two fields, send both."}
        public: {type: boolean, description: "Has no secret and must use PKCE."}
        stream: {type: boolean, description: "May use the messaging API."}
        directory: {type: boolean, description: "May bind to the LDAP server."}
        require_pkce: {type: boolean, description: "Must use PKCE even with a secret."}
        allow_http: {type: boolean, description: "May have http URIs beyond loopback."}
        second_factor: {type: boolean, description: "Refuses password-only sessions."}
        forward: {type: [string, 'null'], description: "The origin of the site that forward authentication protects."}
        app_passwords: {type: boolean, description: "The site admits its own app passwords."}
        unix: {type: boolean, description: "May read Unix accounts over LDAP."}
        groups_from_rules: {type: boolean, description: "Gets only the groups that rules give."}
        allow_origin: {type: array, items: {type: string}, description: "Other origins that may send unsafe requests to the site."}
        display_name: {type: [string, 'null'], description: "What users see instead of the name."}
        url: {type: [string, 'null'], description: "Where users open the application. The default is forward."}
        backchannel_logout_uri: {type: [string, 'null'], description: "Receives logout tokens. Needs redirect_uris."}
        rooms: {type: [array, 'null'], maxItems: 16, items: {type: string}, description: "The only rooms that its tokens can use. An empty array allows none, and null allows all. Turning on stream needs this field, unless the application has a limit or is only a bot."}
        scopes: {type: array, items: {type: string}, description: "Granted without a request: profile, email and groups."}
        claims: {type: array, items: {$ref: '#/components/schemas/AppClaim'}}
        client_id: {type: string, description: "The same as name."}
        client_secret: {type: string, description: "Present only when it was just generated."}
        issuer: {type: string}
        bind_dn: {type: string, description: "Present with directory or unix."}
        ldap_base: {type: string, description: "Present with directory or unix."}
        ldap_url: {type: string, description: "Present with bind_dn if LDAP is on."}
        created_at: {$ref: '#/components/schemas/Time'}
        modified_at: {$ref: '#/components/schemas/Time'}
        warnings: {type: array, items: {type: string}, description: "Problems of the setup. Lists omit unverified addresses."}
    Apps:
      type: object
      required: [apps]
      properties:
        apps: {type: array, items: {$ref: '#/components/schemas/App'}}
    LinkCheck:
      type: object
      additionalProperties: false
      required: [link]
      properties:
        link: {type: string, description: "The part of the link after `#link=`."}
    LinkOwner:
      type: object
      required: [login, name]
      properties:
        login: {type: string}
        name: {type: string}
        admin: {type: boolean, description: Present for an admin.}
    NewChallenge:
      type: object
      additionalProperties: false
      required: [kind]
      properties:
        kind: {enum: [sign_in, passkey, totp, provider]}
        mode: {enum: [silent, fresh], description: "Asks the provider to show no page, or to authenticate again."}
    Challenge:
      type: object
      required: [challenge]
      properties:
        challenge: {type: string, description: "In base64url. Decode it for the browser's WebAuthn API."}
        location: {type: string, description: "For `provider`, the address to which the browser goes."}
        rp_id: {type: string, description: "The relying party ID, for `sign_in` and `passkey`."}
        user_handle: {type: string, description: "The `user.id` of a new passkey, in base64url."}
        exclude: {type: array, items: {type: string}, description: "The IDs of the user's passkeys, in base64url."}
        secret: {type: string, description: "The TOTP seed in base 32."}
        uri: {type: string, description: "The otpauth URI of the seed."}
        qr_code: {type: array, items: {type: string}, description: "The URI as a QR code without a margin. In each row, 1 is a dark module."}
    Passkey:
      type: object
      description: The result of `PublicKeyCredential.toJSON()`. Binary values are in base64url.
      required: [id, response]
      properties:
        id: {type: string}
        response:
          type: object
          required: [clientDataJSON]
          properties:
            clientDataJSON: {type: string}
            authenticatorData: {type: string, description: "Required, unless a new passkey has `attestationObject`."}
            attestationObject: {type: string, description: "Replaces `authenticatorData` for a new passkey."}
            publicKey: {type: string, description: "Used if the authenticator data of a new passkey has no key."}
            signature: {type: string, description: "Required for signing in."}
            userHandle: {type: string, description: "Required for signing in."}
    NewCredential:
      type: object
      additionalProperties: false
      required: [kind]
      properties:
        kind: {enum: [totp, passkey, recovery_codes, app_password, ssh_key]}
        label: {type: string, description: "At most 128 bytes. An app password requires it."}
        challenge: {type: string, description: "For `totp`, the challenge that came with the seed."}
        code: {type: string, description: "For `totp`, the app's current code."}
        passkey: {$ref: '#/components/schemas/Passkey'}
        short: {type: boolean, description: An app password of 16 characters that is easy to type.}
        app: {type: string, description: "Limits an app password to this application, which needs `app_passwords` or `unix`."}
        key: {type: string, description: "For `ssh_key`, one OpenSSH public key without options. Its comment is dropped."}
    Credential:
      type: object
      required: [kind, created_at]
      properties:
        id: {$ref: '#/components/schemas/Uuid'}
        kind: {enum: [totp, passkey, recovery_codes, app_password, ssh_key]}
        label: {type: string}
        created_at: {$ref: '#/components/schemas/Time'}
        suspended: {const: true, description: "A password reset has suspended this passkey."}
        app: {type: string, description: "The only application at which this app password works."}
        display_name: {type: string, description: "In a list, the name under which users know that application."}
        key: {type: string, description: "An SSH key, as `TYPE BASE64`."}
        fingerprint: {type: string, description: "The SSH key's fingerprint, as `ssh-keygen -l` prints it."}
        password: {type: string, description: "A new app password. It is never shown again."}
        recovery_codes: {type: array, items: {type: string}, description: "They replace all earlier codes, and are never shown again."}
    Credentials:
      type: object
      required: [credentials, recovery_codes_left]
      properties:
        credentials: {type: array, items: {$ref: '#/components/schemas/Credential'}}
        recovery_codes_left: {type: integer, format: int32}
        unix_name: {type: string, description: "Present if the user has a Unix account."}
        unix_apps:
          description: Present with `unix_name`. The applications with `unix` that admit the user.
          type: array
          items:
            type: object
            required: [name, display_name]
            properties: {name: {type: string}, display_name: {type: string}}
    ResetRequest:
      type: object
      additionalProperties: false
      required: [login]
      properties:
        login: {type: string, description: A login or a verified e-mail address.}
    QueuedEmail:
      type: object
      required: [to, until]
      properties:
        to: {type: string}
        until: {$ref: '#/components/schemas/Time'}
    Verification:
      type: object
      additionalProperties: false
      required: [link]
      properties:
        link: {type: string, description: "The part of the link after `#verify=`."}
    TestEmail:
      type: object
      additionalProperties: false
      required: [to]
      properties:
        to: {type: string}
    UnsentInvitations:
      type: object
      required: [invitations, next]
      properties:
        invitations:
          type: array
          items:
            type: object
            required: [uuid, login, email, requested_at, state]
            properties:
              uuid: {$ref: '#/components/schemas/Uuid'}
              login: {type: string}
              email: {type: string, description: The user's current address.}
              requested_at: {$ref: '#/components/schemas/Time'}
              state: {enum: [waiting, failed]}
              error: {type: string, description: Why the invitation failed.}
        next: {type: [string, 'null'], description: Pass this as `after` to get the next page.}
    MailStatus:
      type: object
      required: [enabled, queued, sent, failed]
      properties:
        enabled: {type: boolean}
        server: {type: string, description: The option `smtp`.}
        from: {type: string, description: The option `mail_from`.}
        queued: {type: integer, format: int32}
        sent: {type: integer, format: int64}
        failed: {type: integer, format: int64, description: E-mails that were rejected or given up.}
        trouble: {type: string, description: Why e-mails are waiting.}
        missed:
          description: E-mails about missed messages in the last 24 hours, while they are turned on.
          type: object
          required: [limit, sent, dropped]
          properties:
            limit: {type: integer, format: int32, description: The setting `herald.mail.missed`.}
            sent: {type: integer, format: int32}
            dropped: {type: integer, format: int32}
            trouble: {type: string, description: Why the setting does not work on this node.}
        last_failure:
          type: object
          required: [at, to, error]
          properties:
            at: {$ref: '#/components/schemas/Time'}
            to: {type: string}
            error: {type: string}
    StoredMessage:
      type: object
      required: [id, name, at, author, activity]
      properties:
        id: {type: integer, format: int64, description: "IDs increase with time across all rooms."}
        name: {$ref: '#/components/schemas/MessageName'}
        at: {type: integer, format: int64, description: "Milliseconds since 1970."}
        edited_at: {type: integer, format: int64, description: "The time of the last edit, if there was one."}
        author: {$ref: '#/components/schemas/Uuid'}
        to: {type: string, description: "The name of the group or user room, or `@general`."}
        group: {$ref: '#/components/schemas/Uuid'}
        with: {type: string, description: "The other user's login, or the UUID if deleted."}
        peer: {$ref: '#/components/schemas/Uuid'}
        activity: {$ref: '#/components/schemas/Activity'}
        files: {type: array, maxItems: 20, items: {$ref: '#/components/schemas/AttachedFile'}}
        reactions: {type: array, maxItems: 20, items: {$ref: '#/components/schemas/Reaction'}}
        pinned: {type: boolean}
        thread: {type: integer, format: int64, description: Only a reply has this ID of its root.}
        in_room: {const: true, description: The reply is also in the timeline.}
        mentioned_groups: {$ref: '#/components/schemas/MentionedGroups'}
        saved: {const: true, description: The user has saved the message. Nobody else sees the field.}
        deleted:
          const: true
          description: A deleted root under `replies=false`, with a nil author and an empty activity.
        replies: {$ref: '#/components/schemas/Replies'}
    Replies:
      type: object
      description: The replies that the user can read. A message without any lacks the field.
      required: [count, last]
      properties:
        count: {type: integer, minimum: 0, maximum: 100, description: Counting stops at 100.}
        last: {type: integer, format: int64, description: The ID of the newest reply.}
        authors:
          description: With `replies=false`, up to three recent authors, newest first.
          type: array
          items: {$ref: '#/components/schemas/Uuid'}
    Authors:
      type: object
      description: The current names, by UUID, of the authors that the user may look up.
      additionalProperties:
        type: object
        required: [login, name]
        properties:
          login: {type: string}
          name: {type: string}
          bot: {const: true}
          guest: {const: true}
          avatar: {$ref: '#/components/schemas/ImageVersion'}
    MessagePage:
      type: object
      required: [messages, authors, next]
      properties:
        messages: {type: array, items: {$ref: '#/components/schemas/StoredMessage'}}
        authors: {$ref: '#/components/schemas/Authors'}
        next:
          type: [integer, 'null']
          format: int64
          description: The value of `before` for the next page, or of `after` when paging forwards.
    NewRoom:
      type: object
      additionalProperties: false
      required: [name]
      properties:
        name: {type: string, description: "Up to 63 characters. A leading `@` is ignored."}
        private: {type: boolean, default: false}
        topic: {type: string, description: One line of at most 255 bytes.}
        temporary:
          type: boolean
          description: Moderators can delete the room.
        conversation:
          type: boolean
          description: Whether a private room appears under its members' names. By default, it does if
            its name has the form of `free_name`.
    RoomChange:
      type: object
      additionalProperties: false
      description: An omitted field stays unchanged.
      properties:
        name: {type: string, description: "Up to 63 characters. A leading `@` is ignored."}
        private: {type: boolean, description: A private room cannot become open.}
        archived: {type: boolean, description: An archived room is read-only.}
    Room:
      type: object
      required: [uuid, name, to, private, topic, archived, members, joined]
      properties:
        uuid: {$ref: '#/components/schemas/Uuid'}
        name: {type: string}
        to: {type: string, description: "The name with its `@`, for the parameter `to`."}
        private: {type: boolean}
        topic: {type: string}
        archived: {type: boolean}
        temporary: {type: boolean, description: Present only for a temporary room.}
        conversation: {const: true, description: The room is a conversation of several users.}
        members: {type: integer, format: int32}
        joined: {type: boolean, description: Whether the user who asks is a member.}
        creator: {$ref: '#/components/schemas/RoomUser'}
    RoomUser:
      description: A user. The field is left out for a deleted account and for an admin token.
      type: object
      required: [uuid, login, name]
      properties:
        uuid: {$ref: '#/components/schemas/Uuid'}
        login: {type: string}
        name: {type: string}
    RoomJoin:
      type: object
      required: [kind, at]
      properties:
        kind: {type: string, x-extensible-enum: [joined, added, added_by_admin]}
        at: {type: integer, format: int64, description: Milliseconds since 1970.}
        user: {$ref: '#/components/schemas/RoomUser'}
        by: {$ref: '#/components/schemas/RoomUser'}
    RoomJoinPage:
      type: object
      required: [joins, next]
      properties:
        joins: {type: array, items: {$ref: '#/components/schemas/RoomJoin'}}
        next: {type: [string, 'null']}
    RoomPage:
      type: object
      required: [rooms, next, can_create]
      properties:
        rooms: {type: array, items: {$ref: '#/components/schemas/Room'}}
        next: {type: [string, 'null']}
        can_create: {type: boolean, description: Whether the client may create rooms.}
        free_name: {type: string, description: A random name for a room of the users in `members`.}
    RoomNamePage:
      type: object
      required: [names, next]
      properties:
        names: {type: array, items: {type: object, required: [name], properties: {name: {type: string}}}}
        next: {type: [string, 'null']}
    ReadMarker:
      type: object
      additionalProperties: false
      minProperties: 1
      maxProperties: 1
      properties:
        unread:
          type: [integer, 'null']
          format: int64
          minimum: 1
          description: Marks the conversation as unread from this message on. Only null clears the mark.
        favorite: {type: boolean}
        id: {type: integer, format: int64, minimum: 0, description: "The ID of the last message that was read."}
    Conversation:
      type: object
      required: [name, read, last, unread, can_post, muted, moderator, history, past, max_age]
      properties:
        to: {type: string, description: "The name of the group or user room, or `@general`."}
        group: {$ref: '#/components/schemas/Uuid'}
        with: {type: string, description: "The other user's login, or the UUID if deleted."}
        peer: {$ref: '#/components/schemas/Uuid'}
        name: {type: string, description: "The title to show. It is empty for a deleted user."}
        avatar: {$ref: '#/components/schemas/ImageVersion'}
        read: {type: integer, format: int64, description: "The user's read marker, or 0."}
        last: {type: integer, format: int64, description: "The ID of the newest message, or 0."}
        unread: {type: integer, maximum: 100, description: "Others' messages after the marker."}
        marked: {$ref: '#/components/schemas/Mark'}
        favorite: {type: boolean, description: Present only for a favourite of the user.}
        members: {type: integer, format: int32, description: "For General, it depends on the option `directory`."}
        guest: {const: true, description: The other user of a direct conversation is a guest.}
        guests: {$ref: '#/components/schemas/RoomGuests'}
        can_post: {type: boolean}
        muted: {type: boolean}
        webhooks: {type: array, items: {type: string}, description: The names of its webhooks.}
        moderator: {type: boolean}
        speakers: {$ref: '#/components/schemas/Uuid'}
        history: {type: boolean}
        past: {enum: [joined, all]}
        max_age: {type: [string, 'null']}
        user_room: {type: boolean, description: "Present only for a user room, like the next two."}
        private: {type: boolean}
        archived: {type: boolean}
        temporary: {type: boolean, description: Present only for a temporary room.}
        topic: {type: string, description: Present only if the room has a topic.}
        notify: {enum: [all, mentions, none], description: Present only if the user has set it.}
        notify_default: {enum: [all, mentions, none], description: Present only if it has been set.}
        blocked: {type: boolean, description: Present only if the user has blocked the other user.}
        conversation: {type: boolean, description: Present only for a conversation of several users.}
        participants:
          description: The other members of such a conversation, while it has 3 to 21 members.
          type: array
          items:
            type: object
            required: [uuid, login, name]
            properties:
              uuid: {$ref: '#/components/schemas/Uuid'}
              login: {type: string}
              name: {type: string}
              avatar: {$ref: '#/components/schemas/ImageVersion'}
              guest: {const: true}
    RoomGuests:
      description: The enabled guests of a room. Absent if it has none.
      type: object
      required: [count, names]
      properties:
        count: {type: integer, format: int32}
        names:
          description: Up to five of them. Empty if the reader may not list the room's members.
          type: array
          items: {type: string}
    Conversations:
      type: object
      required: [general, direct, rooms]
      properties:
        general: {type: boolean, description: "Whether the user has General (`herald.general`)."}
        direct: {enum: [anyone, shared, 'off'], description: "The value of `herald.direct`."}
        public_stream: {type: boolean, description: Present only if the user has no public stream.}
        rooms: {type: array, items: {$ref: '#/components/schemas/Conversation'}}
    ThreadUpdate:
      type: object
      additionalProperties: false
      minProperties: 1
      maxProperties: 1
      properties:
        read: {type: integer, format: int64, minimum: 0, description: The last reply that was read.}
        following: {type: boolean}
        unread:
          type: [integer, 'null']
          format: int64
          minimum: 1
          description: Marks the conversation as unread from this message on. Only null clears the mark.
    ThreadEvent:
      description: The user's new state in a thread. It is sent only with `events=threads`.
      type: object
      required: [thread, following, read, unread]
      properties:
        to: {type: string, description: "The name of the group or user room, or `@general`."}
        group: {$ref: '#/components/schemas/Uuid'}
        with: {type: string, description: "The other user's login, or the UUID if deleted."}
        peer: {$ref: '#/components/schemas/Uuid'}
        thread: {type: integer, format: int64, description: The ID of the root.}
        following: {type: boolean}
        read: {type: integer, format: int64, description: The replies up to this ID are read.}
        unread: {type: integer, maximum: 100, description: It is 0 unless the user follows.}
    Thread:
      type: object
      required: [thread, following, read, unread, replies, root, reply]
      properties:
        to: {type: string, description: "The name of the group or user room, or `@general`."}
        group: {$ref: '#/components/schemas/Uuid'}
        with: {type: string, description: "The other user's login, or the UUID if deleted."}
        peer: {$ref: '#/components/schemas/Uuid'}
        thread: {type: integer, format: int64, description: The ID of the root.}
        following: {type: boolean}
        read: {type: integer, format: int64, description: The replies up to this ID are read.}
        unread: {type: integer, maximum: 100, description: It is 0 unless the user follows.}
        marked: {$ref: '#/components/schemas/Mark'}
        replies: {$ref: '#/components/schemas/Replies'}
        root:
          description: It is null if the root is gone or the user cannot read it.
          oneOf: [{$ref: '#/components/schemas/StoredMessage'}, {type: 'null'}]
        reply:
          description: The first unread reply, or else the newest.
          oneOf: [{$ref: '#/components/schemas/StoredMessage'}, {type: 'null'}]
        authors: {$ref: '#/components/schemas/Authors'}
    ThreadPage:
      type: object
      required: [threads, authors, next]
      properties:
        threads: {type: array, items: {$ref: '#/components/schemas/Thread'}}
        authors: {$ref: '#/components/schemas/Authors'}
        next: {type: [integer, 'null'], format: int64, description: It can follow a short page.}
    Threads:
      oneOf: [{$ref: '#/components/schemas/ThreadPage'}, {$ref: '#/components/schemas/Thread'}]
    Topic:
      type: object
      additionalProperties: false
      required: [topic]
      properties:
        topic: {type: string, description: "One line of at most 255 bytes."}
    NotificationLevel:
      type: object
      additionalProperties: false
      oneOf: [{required: [notify]}, {required: [default]}]
      properties:
        notify: {enum: [all, mentions, none, null]}
        default: {enum: [all, mentions, none]}
    NotificationDefault:
      type: object
      required: [default]
      properties:
        default: {enum: [all, mentions, none]}
    Blocks:
      type: object
      required: [blocks]
      properties:
        blocks:
          type: array
          items:
            type: object
            description: With `directory = admin`, only a user with a direct conversation has names.
            required: [uuid]
            properties:
              uuid: {$ref: '#/components/schemas/Uuid'}
              login: {type: string}
              name: {type: string}
    Features:
      type: object
      required: [features]
      properties:
        features:
          type: array
          items: {type: string, x-extensible-enum: [presence, rooms, push, webhooks, files, session_lifetimes, site_passwords, details, moderation, erasure, mentions, signups, unix, own_avatar, account_history, stable_signins, leavers, notifications, threads, merged_sign_outs, complete_logouts, following, program_rooms, habits, favorites, group_mentions]}
    PresenceEvent:
      description: A member has come online or gone offline. Sent only with `events=presence`.
      type: object
      required: [user, online]
      properties:
        to: {type: string, description: "The name of the group or user room, or `@general`."}
        group: {$ref: '#/components/schemas/Uuid'}
        with: {type: string, description: "The other user's login, or the UUID if deleted."}
        peer: {$ref: '#/components/schemas/Uuid'}
        user: {$ref: '#/components/schemas/Uuid'}
        online: {type: boolean}
    MembersEvent:
      description: A user has joined or left a room. Sent only with `events=members`.
      type: object
      required: [user, joined]
      properties:
        to: {type: string, description: "The name of the group or user room, or `@general`."}
        group: {$ref: '#/components/schemas/Uuid'}
        with: {type: string, description: "The other user's login, or the UUID if deleted."}
        peer: {$ref: '#/components/schemas/Uuid'}
        user: {$ref: '#/components/schemas/Uuid'}
        joined: {type: boolean}
    DetailsEvent:
      description: One detail of a room has changed. Sent only with `events=details`.
      type: object
      properties:
        to: {type: string, description: "The name of the group or user room, or `@general`."}
        group: {$ref: '#/components/schemas/Uuid'}
        with: {type: string, description: "The other user's login, or the UUID if deleted."}
        peer: {$ref: '#/components/schemas/Uuid'}
        topic: {type: string}
        members: {type: integer, format: int32, description: The number of members.}
        guests: {$ref: '#/components/schemas/RoomGuests'}
        user: {$ref: '#/components/schemas/Uuid'}
        member: {type: [object, 'null'], description: The entry in the member list.}
        deleted: {const: true, description: The account was deleted and has left all rooms.}
        online: {type: boolean, description: Only rooms of up to 200 members report it.}
        missed: {enum: [presence, all], description: Such events were left out.}
    Reaction:
      type: object
      required: [emoji, count, users]
      properties:
        emoji: {type: string, description: The emoji in its fully qualified form.}
        count: {type: integer, format: int32, minimum: 1}
        users:
          description: The first 20 users who reacted with this emoji.
          type: array
          maxItems: 20
          items: {$ref: '#/components/schemas/Uuid'}
        me: {type: boolean, description: Whether the user has this reaction. Events lack the field.}
    UpdatedEvent:
      description: A message's files, reactions or pin have changed. Sent only with `events=updated`.
      type: object
      required: [id, files, reactions, pinned]
      properties:
        to: {type: string, description: "The name of the group or user room, or `@general`."}
        group: {$ref: '#/components/schemas/Uuid'}
        with: {type: string, description: "The other user's login, or the UUID if deleted."}
        peer: {$ref: '#/components/schemas/Uuid'}
        id: {type: integer, format: int64, description: The ID of the message.}
        files: {type: array, maxItems: 20, items: {$ref: '#/components/schemas/AttachedFile'}}
        reactions: {type: array, maxItems: 20, items: {$ref: '#/components/schemas/Reaction'}}
        pinned: {type: boolean}
    TypingEvent:
      description: Another user is typing. Sent only with `events=typing`.
      type: object
      required: [author]
      properties:
        to: {type: string, description: "The name of the group or user room, or `@general`."}
        group: {$ref: '#/components/schemas/Uuid'}
        with: {type: string, description: "The other user's login, or the UUID if deleted."}
        peer: {$ref: '#/components/schemas/Uuid'}
        author: {$ref: '#/components/schemas/Uuid'}
    Status:
      type: object
      required: [name, version, private, history, database, disk, saved_databases, problems]
      properties:
        name: {type: string}
        version: {type: string}
        private: {type: boolean}
        node:
          type: object
          description: This node. It is absent on a single server.
          required: [catching_up]
          properties:
            name: {type: string, description: Absent until the node has read the list of nodes.}
            catching_up: {type: boolean}
        history:
          type: object
          description: The size of the stored room messages and its limit, in bytes.
          required: [bytes, limit]
          properties:
            bytes: {type: integer, format: int64}
            limit: {type: integer, format: int64}
            quota:
              type: integer
              format: int64
              description: The limit for each account. Present only if there is no size limit.
            expired:
              type: integer
              format: int64
              description: Expired messages that are hidden but not yet removed. Absent if 0.
            indexing: {type: boolean, description: Present while the search index is being built.}
        files:
          type: object
          description: The uploaded files, their limit and their file system, in bytes.
          required: [bytes, limit, free, total]
          properties:
            bytes: {type: integer, format: int64}
            limit: {type: integer, format: int64}
            free: {type: integer, format: int64}
            total: {type: integer, format: int64, description: 0 if the file system is unknown.}
        database:
          type: object
          description: This node's database, in bytes. `herald shrink` frees the unused part.
          required: [bytes, unused]
          properties:
            bytes: {type: integer, format: int64}
            unused: {type: integer, format: int64}
        disk:
          type: object
          description: The file system of the data directory, in bytes.
          required: [free, total]
          properties:
            free: {type: integer, format: int64}
            total: {type: integer, format: int64}
        backup:
          type: object
          description: This node's scheduled backups. It is absent while `backup_dir` is empty.
          required: [directory, last, next]
          properties:
            directory: {type: string}
            last: {oneOf: [{$ref: '#/components/schemas/Time'}, {type: 'null'}]}
            next:
              description: Null while the database has no accounts.
              oneOf: [{$ref: '#/components/schemas/Time'}, {type: 'null'}]
        provider:
          type: object
          description: The connected accounts. It is absent without any, unless there is a provider.
          required: [connected, lapsed]
          properties:
            connected: {type: integer, format: int64, description: Includes the lapsed accounts.}
            lapsed: {type: integer, format: int64}
            next_lapse: {$ref: '#/components/schemas/Time'}
        saved_databases:
          type: array
          description: The old databases that this node saved before it installed the cluster's.
          items:
            type: object
            required: [directory, bytes, reason]
            properties:
              directory: {type: string}
              bytes: {type: integer, format: int64}
              reason: {enum: [rejoin, divergence, damage, unknown]}
        problems:
          type: array
          items:
            type: object
            required: [name, severity, summary, cause, remedy, since]
            properties:
              name: {type: string}
              severity: {enum: [problem, notice], description: A notice is only advice.}
              summary: {type: string}
              cause: {type: string}
              remedy: {type: string}
              since: {$ref: '#/components/schemas/Time'}
              node: {type: string, description: Another node that has the problem.}
    Privacy:
      type: object
      required: [private, forced, chosen, self_registered, unknown_origin, federation]
      properties:
        private: {type: boolean}
        forced: {type: boolean, description: The same as `private`.}
        chosen: {type: boolean, description: Whether an admin has confirmed this review.}
        self_registered: {$ref: '#/components/schemas/Logins'}
        unknown_origin: {$ref: '#/components/schemas/Logins'}
        federation:
          type: array
          description: The addresses of the linked and configured servers outside the cluster.
          items: {type: string}
    Logins:
      description: >-
        Accounts that no admin is known to have created or invited. Those in `unknown_origin` are
        older than the record of who creates accounts, so visitors may have registered them.
      type: object
      required: [count, logins]
      properties:
        count: {type: integer, format: int64}
        logins: {type: array, description: The oldest 100 accounts., items: {type: string}}
    NewWebhook:
      description: An incoming webhook has `to` and `as`. An outgoing one has `url`, and `to` or `accounts`.
      type: object
      additionalProperties: false
      required: [name]
      properties:
        name: {type: string, pattern: '^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$'}
        to: {type: string, description: The name or UUID of the room.}
        as: {type: string, description: The login or UUID of a bot.}
        url: {type: string, maxLength: 2048, description: An HTTP or HTTPS URL.}
        accounts: {type: boolean, description: Sends account events instead of messages.}
    WebhookPatch:
      type: object
      additionalProperties: false
      properties:
        paused: {type: boolean}
        url: {type: string, maxLength: 2048}
    Webhook:
      type: object
      required: [name, direction, created_at, paused, error]
      properties:
        name: {type: string}
        direction: {type: string, enum: [incoming, outgoing]}
        to: {type: [string, 'null'], description: The room. Null if it was deleted.}
        group: {$ref: '#/components/schemas/Uuid'}
        accounts: {const: true}
        as: {type: [string, 'null'], description: The bot's login. Null if it was deleted.}
        url: {type: string, description: An incoming webhook has it only when it was just created.}
        secret: {type: string, description: An outgoing webhook has it only when it was just created.}
        created_at: {$ref: '#/components/schemas/Time'}
        paused: {type: boolean}
        paused_reason:
          type: string
          x-extensible-enum: [admin, gone, revoked, restored, merged, private]
        error: {type: [string, 'null'], description: Why the webhook does not work.}
        failing_since: {$ref: '#/components/schemas/Time'}
        skipped: {type: integer, format: int64, description: Counts skipped events. Omitted if 0.}
        skipped_at: {$ref: '#/components/schemas/Time'}
    Webhooks:
      type: object
      required: [webhooks]
      properties:
        webhooks: {type: array, items: {$ref: '#/components/schemas/Webhook'}}
    SlackMessage:
      description: At least one of these fields must have text. Other fields are ignored.
      type: object
      properties:
        text: {type: string}
        blocks: {type: array, items: {type: object, description: A Slack block.}}
        attachments: {type: array, items: {type: object, description: A Slack attachment, or card.}}
    PushKey:
      type: object
      required: [key]
      properties:
        key: {type: string, description: An uncompressed P-256 point in base64url.}
        endpoint: {type: string, description: That of this session's subscription.}
    PushSubscription:
      description: The result of the browser's `PushSubscription.toJSON()`.
      type: object
      additionalProperties: false
      required: [endpoint, keys]
      properties:
        endpoint: {type: string, maxLength: 2048, description: See the option `push_origins`.}
        expirationTime: {description: Has no effect. The push service reports the expiry.}
        keys:
          type: object
          additionalProperties: false
          required: [p256dh, auth]
          properties:
            p256dh: {type: string}
            auth: {type: string}
    PushTest:
      type: object
      properties:
        status: {type: integer, maximum: 999, description: Absent without a response.}
        error: {type: string, description: Absent if the notification was accepted.}
    NewFile:
      type: object
      additionalProperties: false
      required: [name, size]
      properties:
        name: {type: string, description: One line of 1 to 255 bytes.}
        size: {type: integer, format: int64, minimum: 0, description: In bytes.}
    Upload:
      type: object
      required: [id, name, size, received]
      properties:
        id: {$ref: '#/components/schemas/Uuid'}
        name: {type: string}
        size: {type: integer, format: int64, description: In bytes.}
        received: {type: integer, format: int64, description: The number of bytes that are stored.}
    UploadProgress:
      type: object
      required: [received]
      properties:
        received: {type: integer, format: int64, description: The number of bytes that are stored.}
    AttachedFile:
      type: object
      required: [id, name, size]
      properties:
        id: {$ref: '#/components/schemas/Uuid'}
        name: {type: string}
        size: {type: integer, format: int64, description: In bytes.}
    OwnFile:
      type: object
      required: [id, name, size, received, created_at]
      properties:
        id: {$ref: '#/components/schemas/Uuid'}
        name: {type: string}
        size: {type: integer, format: int64, description: In bytes.}
        received: {type: integer, format: int64, description: The number of bytes that are stored.}
        created_at: {type: integer, format: int64, description: Milliseconds since 1970.}
        message: {type: integer, format: int64, description: The ID of the message that has the file.}
    FilePage:
      type: object
      required: [files, used, quota, max, next]
      properties:
        files: {type: array, items: {$ref: '#/components/schemas/OwnFile'}}
        used: {type: integer, format: int64, description: The total size of the user's files.}
        quota: {type: integer, format: int64, description: The limit for `used`.}
        max: {type: integer, format: int64, description: The limit for one file. 0 if uploads are off.}
        next: {type: [string, 'null'], description: The value of `after` for the next page.}
    Uploader:
      type: object
      required: [uuid, count, used]
      properties:
        uuid: {$ref: '#/components/schemas/Uuid'}
        login: {type: string, description: Absent if the account was deleted.}
        name: {type: string, description: Empty if the account was deleted.}
        count: {type: integer, format: int64}
        used: {type: integer, format: int64, description: In bytes.}
    FileUsage:
      type: object
      required: [used, limit, count, uploaders, next]
      properties:
        used: {type: integer, format: int64, description: The total size of all files and avatars.}
        limit: {type: integer, format: int64, description: The limit for `used`. 0 if uploads are off.}
        count: {type: integer, format: int64}
        uploaders: {type: array, items: {$ref: '#/components/schemas/Uploader'}}
        next: {type: [string, 'null'], description: The value of `after` for the next page.}
    Erasure:
      description: What the server held about the user when the request arrived.
      type: object
      required: [uuid, login, name, account, messages, reactions, files, public_messages,
        public_messages_left, predecessors]
      properties:
        uuid: {$ref: '#/components/schemas/Uuid'}
        login: {type: string, description: It is empty after an erasure.}
        name: {type: string}
        account: {type: boolean, description: The account still existed.}
        messages: {type: integer, format: int64, description: Room and direct messages.}
        reactions: {type: integer, format: int64}
        files: {type: integer, format: int64}
        public_messages: {type: integer, format: int64}
        public_messages_left:
          type: integer
          format: int64
          description: Public messages under this login that may be a federated or earlier user's.
        predecessors:
          type: array
          items: {type: string}
          description: The accounts LOGIN.formerN, from which an import took this login. They stay.
        received_messages: {type: integer, format: int64, description: Direct messages to the user.}
        received_files: {type: integer, format: int64, description: The files of those messages.}
        hidden_replies:
          type: integer
          format: int64
          description: Other users' replies in the user's threads, which leave the timeline.
        room_names:
          type: array
          maxItems: 100
          description: The names that contain the user's current or an earlier login. They stay.
          items:
            type: object
            required: [kind, name]
            properties:
              kind: {type: string, enum: [group, room, reserved]}
              name: {type: string}
              uuid: {$ref: '#/components/schemas/Uuid'}
        room_names_omitted: {type: integer, format: int64, description: The number of further names.}
    NewSignup:
      type: object
      additionalProperties: false
      properties:
        groups: {type: array, maxItems: 20, items: {$ref: '#/components/schemas/Uuid'}}
        guest: {type: boolean, description: The accounts are guests. The default is false.}
        rooms:
          description: The names or UUIDs of the open or private user rooms that the guests join.
          type: array
          maxItems: 20
          items: {type: string}
        uses: {type: integer, minimum: 1, maximum: 10000, description: The default is 1.}
        expires: {type: string, description: A duration of at most 365d. The default is 7d.}
        approve:
          type: [boolean, 'null']
          description: By default, approval is needed if an application exists when the link is used.
    SignupGroups:
      description: The groups that the account joins. Deleted groups are omitted.
      type: array
      items:
        type: object
        required: [uuid, name]
        properties:
          uuid: {$ref: '#/components/schemas/Uuid'}
          name: {type: string}
    SignupGuest: {const: true, description: The account is a guest. Other sign-ups lack this field.}
    SignupRooms:
      description: >-
        The user rooms that the guest joins. Rooms that were deleted, archived or made private since
        the link was created are omitted. Other sign-ups lack this field.
      type: array
      items:
        type: object
        required: [uuid, name, private]
        properties:
          uuid: {$ref: '#/components/schemas/Uuid'}
          name: {type: string}
          private: {type: boolean}
    Signup:
      type: object
      required: [id, state, groups, uses, used, approve, needs_approval, created_at, expires_at]
      properties:
        id: {$ref: '#/components/schemas/Uuid'}
        state: {type: string, x-extensible-enum: [active, used_up, expired, ended]}
        groups: {$ref: '#/components/schemas/SignupGroups'}
        guest: {$ref: '#/components/schemas/SignupGuest'}
        rooms: {$ref: '#/components/schemas/SignupRooms'}
        uses: {type: integer, format: int32}
        used: {type: integer, format: int32}
        approve: {type: [boolean, 'null']}
        needs_approval: {type: boolean, description: The current effect of `approve`.}
        created_at: {$ref: '#/components/schemas/Time'}
        expires_at: {$ref: '#/components/schemas/Time'}
        url: {type: string, description: Only a link that was just created has `url` and `qr_code`.}
        qr_code:
          description: The URL as a QR code without a margin. In each row, 1 is a dark module.
          type: array
          items: {type: string}
    Signups:
      type: object
      required: [signups, next]
      properties:
        signups: {type: array, items: {$ref: '#/components/schemas/Signup'}}
        next: {type: [string, 'null']}
    SignupCheck:
      type: object
      additionalProperties: false
      required: [signup]
      properties:
        signup: {type: string, description: "The part of the link after `#signup=`."}
    SignupOffer:
      type: object
      required: [needs_approval, groups, password_min]
      properties:
        needs_approval: {type: boolean}
        groups: {$ref: '#/components/schemas/SignupGroups'}
        guest: {$ref: '#/components/schemas/SignupGuest'}
        password_min: {type: integer, format: int32, description: The minimum length of a password.}
    SignupReceipt:
      description: The sign-up awaits approval, and no account exists yet.
      type: object
      required: [id, login]
      properties:
        id: {$ref: '#/components/schemas/Uuid'}
        login: {$ref: '#/components/schemas/Login'}
        verification: {$ref: '#/components/schemas/SignupVerification'}
    SignupVerification:
      description: >-
        Only in the first response to a sign-up with `email`, and only if the server sends e-mail.
      type: object
      required: [sent, receipt]
      properties:
        sent: {type: boolean, description: Whether the verification e-mail has been queued.}
        receipt: {type: string, description: A secret that ends when the password or address changes.}
    SignupProof:
      type: object
      additionalProperties: false
      required: [link, receipt]
      properties:
        link: {type: string, description: "The part of the link after `#verify=`."}
        receipt: {type: string}
    SignupRequest:
      type: object
      required: [id, login, name, email, groups, created_from, created_at, expires_at]
      properties:
        id: {$ref: '#/components/schemas/Uuid'}
        login: {$ref: '#/components/schemas/Login'}
        name: {type: string}
        email: {type: string, description: It may be empty.}
        email_verified: {type: boolean, description: Only the provider verifies a request's address.}
        provider_subject: {type: string, description: Only newcomers from the provider have it.}
        groups: {$ref: '#/components/schemas/SignupGroups'}
        guest: {$ref: '#/components/schemas/SignupGuest'}
        rooms: {$ref: '#/components/schemas/SignupRooms'}
        signup:
          $ref: '#/components/schemas/Uuid'
          description: The link. A newcomer from the provider may have come without a link.
        created_from: {type: string}
        created_at: {$ref: '#/components/schemas/Time'}
        expires_at: {$ref: '#/components/schemas/Time'}
    SignupRequests:
      type: object
      required: [requests, next]
      properties:
        requests: {type: array, items: {$ref: '#/components/schemas/SignupRequest'}}
        next: {type: [string, 'null']}
    NewUnixEntry:
      description: "It needs either user or group. The other fields have defaults."
      type: object
      additionalProperties: false
      properties:
        user: {type: string, description: "A login or UUID."}
        group: {type: string, description: "A group's name or UUID."}
        name: {type: string, pattern: '^[a-z][a-z0-9._-]{0,31}$'}
        id: {type: integer, format: int32, minimum: 1000, description: "The UID and GID."}
        home: {type: string, description: "Only for a user."}
        shell: {type: string, description: "Only for a user."}
    UnixChange:
      type: object
      additionalProperties: false
      properties:
        name: {type: string, pattern: '^[a-z][a-z0-9._-]{0,31}$'}
        id: {type: integer, format: int32, minimum: 1000, description: "The UID and GID."}
        home: {type: string, description: "Only for a user."}
        shell: {type: string, description: "Only for a user."}
    UnixEntry:
      type: object
      required: [uuid, name, id]
      properties:
        uuid: {type: string, format: uuid, description: "That of the user or group."}
        login: {type: string, description: "Only for a user."}
        group: {type: string, description: "Only for a group: its name in Herald."}
        name: {type: string, pattern: '^[a-z][a-z0-9._-]{0,31}$'}
        id: {type: integer, format: int32, minimum: 1000, description: "The UID and GID."}
        home: {type: string, description: "Only for a user."}
        shell: {type: string, description: "Only for a user."}
        warning: {type: string, description: "Present if the ID is below 20000."}
    UnixEntries:
      type: object
      required: [entries, next]
      properties:
        entries: {type: array, items: {$ref: '#/components/schemas/UnixEntry'}}
        next: {type: [string, 'null']}
    UnixCandidates:
      type: object
      required: [users, next, admitted]
      properties:
        users:
          type: array
          items:
            type: object
            required: [uuid, login]
            properties: {uuid: {type: string, format: uuid}, login: {type: string}}
        next: {type: [string, 'null']}
        admitted: {type: boolean, description: "An application with unix names this group."}
    AccountHistory:
      type: object
      required: [events, next]
      properties:
        events: {type: array, items: {$ref: '#/components/schemas/AccountEvent'}}
        next: {type: [string, 'null']}
    AccountEvent:
      type: object
      required: [at, event, by, address, detail, count, first_at]
      properties:
        at: {type: string, format: date-time}
        event:
          type: string
          x-extensible-enum:
            - account_made
            - signed_in
            - grant_made
            - link_made
            - password_changed
            - password_removed
            - credential_added
            - credential_removed
            - factors_reset
            - login_changed
            - email_changed
            - email_verified
            - disabled
            - enabled
            - admin_granted
            - admin_revoked
            - group_joined
            - group_left
            - expiry_set
            - expiry_removed
            - expired
            - became_guest
            - became_full_user
            - connected
            - disconnected
            - lapsed
            - returned
        by:
          description: >-
            `user` is the account itself, `server` a command on the server, `link` the holder of a
            password or verification link, and `merge` a node that rejoined after a split.
          type: object
          required: [kind]
          properties:
            kind: {type: string, x-extensible-enum: [user, admin, token, server, link, merge]}
            uuid: {$ref: '#/components/schemas/Uuid'}
            name:
              type: [string, 'null']
              description: The admin's login or the token's label, or null if it no longer exists.
        address:
          type: [string, 'null']
          description: >-
            The client's address. `grant_made` has the address from which its browser signed in.
            Only admins see the addresses of admins and tokens.
        detail:
          type: object
          properties:
            method: {type: string, x-extensible-enum: [password, totp, recovery_code, passkey, provider]}
            kind: {type: string, description: The kind of a credential.}
            label: {type: string}
            app: {type: string}
            group: {type: string}
            from: {type: string, description: The old login or e-mail address.}
            to: {type: string}
        count:
          type: integer
          format: int64
          description: >-
            The number of similar sign-ins, or of other similar events on that day. `first_at` and
            `from` describe the first of them, and the other fields describe the latest.
        first_at: {type: string, format: date-time}
    RemainingAccess:
      type: object
      required: [access]
      properties:
        access: {type: array, items: {$ref: '#/components/schemas/AccessItem'}}
    AccessItem:
      type: object
      required: [kind, remains, title, names]
      properties:
        kind:
          type: string
          x-extensible-enum:
            - sessions
            - protected_sites
            - admin_links
            - apps_without_logout
            - ldap_apps
            - apps_with_logout
            - linux_hosts
            - processes
            - admin_tokens
            - incoming_webhooks
            - outgoing_webhooks
            - app_secrets
            - signup_links
            - connections
            - join_tokens
            - admin_knowledge
        remains: {type: boolean, description: False if disabling the user ends this access.}
        title: {type: string}
        names:
          type: array
          items: {type: string}
          description: Applications, webhooks, labels of tokens, or the Unix number.
        advice: {type: string, description: How an admin ends the access that remains.}
        command: {type: string, description: 'Its last argument is `names`, joined with commas.'}
    AdminTokens:
      type: object
      required: [tokens, next]
      properties:
        tokens:
          type: array
          items:
            type: object
            required: [id, label, created_at]
            properties:
              id: {$ref: '#/components/schemas/Uuid'}
              label: {type: string}
              scopes: {type: array, items: {type: string}, description: Absent with full rights.}
              created_at: {type: string, format: date-time}
              expires_at: {type: string, format: date-time, description: Absent if it never expires.}
        next: {type: [string, 'null']}
    EmailNotifications:
      type: object
      required: [enabled, available]
      properties:
        enabled: {type: boolean}
        available: {type: boolean, description: Whether the site sends such e-mails.}
    EmailNotificationsChoice:
      type: object
      additionalProperties: false
      required: [enabled]
      properties:
        enabled: {type: boolean}
    UserStatus:
      type: object
      properties:
        text: {type: string, maxLength: 100, description: One line of plain text.}
        text_until: {type: string, format: date-time, description: The text ends at this time.}
        paused_until:
          type: string
          format: date-time
          description: Until this time, the user gets no push and no e-mail about missed messages.
    UserStatusUpdate:
      type: object
      additionalProperties: false
      properties:
        text: {type: [string, 'null'], maxLength: 100, description: One line of plain text.}
        text_until: {type: [string, 'null'], format: date-time, description: The text ends at this time.}
        paused_until:
          type: [string, 'null']
          format: date-time
          description: Until this time, the user gets no push and no e-mail about missed messages.
    Mark:
      type: object
      description: The user has marked a message as unread. An entry without a mark lacks the field.
      required: [id, count]
      properties:
        id: {type: integer, format: int64, description: The ID of the marked message.}
        count: {type: integer, minimum: 1, maximum: 100, description: The unread messages from there on.}
    HabitEvent:
      description: The user's mark, saved message, favourite or status has changed. Sent only with `events=habits`.
      type: object
      properties:
        to: {type: string, description: "The name of the group or user room, or `@general`."}
        group: {$ref: '#/components/schemas/Uuid'}
        with: {type: string, description: "The other user's login, or the UUID if deleted."}
        peer: {$ref: '#/components/schemas/Uuid'}
        thread: {type: integer, format: int64, description: The root of the marked thread.}
        marked: {oneOf: [{$ref: '#/components/schemas/Mark'}, {type: 'null'}]}
        id: {type: integer, format: int64, description: The message to which `saved` refers.}
        saved: {type: boolean}
        favorite: {type: boolean}
        status: {$ref: '#/components/schemas/UserStatus'}
    RetentionPreview:
      type: object
      required: [lowers, present, proposed, messages, files]
      properties:
        lowers: {type: boolean}
        present: {type: [integer, 'null'], format: int64, description: "Bytes or milliseconds."}
        proposed: {type: [integer, 'null'], format: int64, description: "null means no limit."}
        messages: {type: integer, format: int64}
        files: {type: integer, format: int64}
    GroupNames:
      type: object
      required: [names]
      properties:
        names: {type: array, items: {type: string}}
    MentionedGroups:
      description: The groups that the text mentions. Present only if there is one.
      type: array
      items:
        type: object
        required: [uuid, name]
        properties:
          uuid: {$ref: '#/components/schemas/Uuid'}
          name: {type: string, description: The name as the text has it.}
    Subject:
      type: [string, 'null']
      description: >-
        The user's ID at the provider, in 1 to 255 bytes. Only admins can set it. A new value
        connects the account, which removes its password, passkeys and sessions. Null disconnects
        it, which counts as a new password. The current value changes nothing.
      examples: ['109876543210987654321']
    NewProof:
      type: object
      additionalProperties: false
      required: [challenge, state, code]
      properties:
        challenge: {type: string, description: A challenge of the kind `provider`.}
        state: {type: string, description: From the query of the provider's callback.}
        code: {type: string, description: From the same query.}
    Proof:
      type: object
      required: [proof, connected, label, login]
      properties:
        proof: {type: string}
        connected: {type: boolean, description: Whether an account is connected to this user.}
        label: {type: string, description: The user's address or name at the provider.}
        login: {type: string, description: That account's login. Otherwise a proposal or empty.}
        waiting: {const: true, description: The user's sign-up awaits approval.}
    Activity:
      description: >-
        A message, which is any JSON object. The server overwrites `authenticated_user`. An incoming
        webhook or an import adds `object.cards`, an array with an object for each Slack attachment.
        It has an optional `color` as `#rrggbb`, and the lines of `object.content`, from 0, at which
        its `title`, `text`, `fields` (an array) and `footer` start. `end` is the line after the card.
        `labels` says at which of its colons each field's label ends, or 0 for no label. An edit must
        leave out `cards`.
      type: object
      additionalProperties: true
    MessageName:
      description: The origin and number of a message, which are needed to edit or delete it.
      type: array
      prefixItems: [{type: string}, {type: integer, format: int64}]
      minItems: 2
      maxItems: 2
    Accepted:
      type: object
      required: [authenticated_user]
      properties:
        authenticated_user: {$ref: '#/components/schemas/Login'}
        id: {type: integer, format: int64, description: The ID of a stored room message.}
        name: {$ref: '#/components/schemas/MessageName'}
        stored: {const: false, description: The room message is delivered live and not stored.}
    MessageEvents:
      description: The data of the events in a subscription, by event name.
      type: object
      properties:
        message: {$ref: '#/components/schemas/PublicMessage'}
        room: {$ref: '#/components/schemas/RoomMessage'}
        edited: {$ref: '#/components/schemas/RoomMessage'}
        gone: {$ref: '#/components/schemas/MessageName'}
        missed: {$ref: '#/components/schemas/MissedMessages'}
        read: {$ref: '#/components/schemas/MovedReadMarker'}
        changed: {const: rooms, description: Reload the user's rooms and their member lists.}
        presence: {$ref: '#/components/schemas/PresenceEvent'}
        members: {$ref: '#/components/schemas/MembersEvent'}
        details: {$ref: '#/components/schemas/DetailsEvent'}
        updated: {$ref: '#/components/schemas/UpdatedEvent'}
        typing: {$ref: '#/components/schemas/TypingEvent'}
        thread: {$ref: '#/components/schemas/ThreadEvent'}
        habit: {$ref: '#/components/schemas/HabitEvent'}
        heartbeat: {const: true, description: Sent only with the parameter `heartbeat`.}
    PublicMessage:
      description: A message of the public stream. Its event has no `event` line.
      type: object
      required: [activity, name]
      properties:
        activity: {$ref: '#/components/schemas/Activity'}
        at: {type: integer, format: int64, description: Milliseconds since 1970. Absent if unknown.}
        name: {$ref: '#/components/schemas/MessageName'}
    RoomMessage:
      description: A new or edited message. It has either `to` and `group`, or `with` and `peer`.
      type: object
      required: [author, at, name, activity]
      properties:
        to: {type: string, description: "The name of the group or user room, or `@general`."}
        group: {$ref: '#/components/schemas/Uuid'}
        with: {type: string, description: "The other user's login, or the UUID if deleted."}
        peer: {$ref: '#/components/schemas/Uuid'}
        id: {type: integer, format: int64, description: The ID of a stored message.}
        stored: {const: false, description: The message is delivered live and not stored.}
        author: {$ref: '#/components/schemas/Uuid'}
        at: {type: integer, format: int64, description: Milliseconds since 1970.}
        name: {$ref: '#/components/schemas/MessageName'}
        activity: {$ref: '#/components/schemas/Activity'}
        files: {type: array, maxItems: 20, items: {$ref: '#/components/schemas/AttachedFile'}}
        reactions: {type: array, maxItems: 20, items: {$ref: '#/components/schemas/Reaction'}}
        pinned: {type: boolean}
        thread: {type: integer, format: int64, description: Only a reply has this ID of its root.}
        in_room: {const: true, description: The reply is also in the timeline.}
        mentioned_groups: {$ref: '#/components/schemas/MentionedGroups'}
    MissedMessages:
      oneOf:
        - description: Public messages that are no longer available. Empty if their number is unknown.
          type: array
          items:
            type: object
            required: [id, count]
            properties:
              id: {type: string, description: The origin of the messages.}
              count: {type: integer, format: int64}
        - {const: rooms, description: Room messages may be missing. Reload the history.}
    MovedReadMarker:
      type: object
      required: [read]
      properties:
        to: {type: string, description: "The name of the group or user room, or `@general`."}
        group: {$ref: '#/components/schemas/Uuid'}
        with: {type: string, description: "The other user's login, or the UUID if deleted."}
        peer: {$ref: '#/components/schemas/Uuid'}
        read: {type: integer, format: int64, description: The ID of the last message that was read.}
    Problem:
      description: "An error with its cause and remedy (RFC 9457)."
      type: object
      required: [type, title, status, code]
      properties:
        type: {type: string, pattern: '^urn:herald:problem:'}
        title: {type: string}
        status: {type: integer, format: int32}
        detail: {type: string}
        field: {type: string, description: "The body field, parameter or header that caused the error."}
        received: {type: integer, format: int64, description: "With `offset_mismatch`, the offset at which the upload continues."}
        reason:
          description: With `signup_invalid`, why the link does not work.
          type: string
          x-extensible-enum: [used_up, expired, deleted, ended, unknown]
        code:
          type: string
          x-extensible-enum:
            - bad_request
            - json_malformed
            - parameter_invalid
            - header_invalid
            - credentials_missing
            - credentials_wrong
            - code_required
            - password_required
            - forbidden
            - second_factor_required
            - not_a_speaker
            - blocked
            - signup_invalid
            - no_such_resource
            - identity_absent
            - group_absent
            - setting_absent
            - session_absent
            - subscription_absent
            - activity_absent
            - file_absent
            - app_absent
            - token_absent
            - webhook_absent
            - signup_absent
            - signup_request_absent
            - unix_absent
            - avatar_absent
            - claim_absent
            - credential_absent
            - reservation_absent
            - room_name_absent
            - not_in_a_cluster
            - member_absent
            - method_not_allowed
            - request_timeout
            - login_taken
            - email_taken
            - group_taken
            - room_taken
            - app_taken
            - unix_taken
            - webhook_taken
            - credential_taken
            - passkeys_unavailable
            - connection_conflict
            - last_admin
            - full
            - offset_mismatch
            - uuid_taken
            - member_needed
            - mail_off
            - not_mailable
            - mail_failed
            - push_off
            - provider_off
            - file_incomplete
            - changes_gone
            - length_required
            - version_mismatch
            - body_too_large
            - target_too_long
            - media_type_unsupported
            - range_invalid
            - expectation_failed
            - field_invalid
            - idempotency_key_reused
            - upgrade_required
            - too_many_requests
            - headers_too_large
            - internal
            - not_implemented
            - busy
            - clock_not_reached
            - storage_unavailable
            - provider_unavailable
            - upgrade_pending
            - sign_out_pending
            - file_missing
            - outcome_unknown
            - stopping
            - http_version
            - storage_full
