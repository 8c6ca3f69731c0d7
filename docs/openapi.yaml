# Made of src/http/routes.c by tests/unit/http/openapi.c.
openapi: 3.1.0
info:
  title: Herald
  version: "1"
  license: {name: Apache-2.0, identifier: Apache-2.0}
  description: >-
    Accounts, settings, the change log, activities. Every GET also answers HEAD; every path answers OPTIONS.
    docs/http.md says what this page cannot.
servers:
  - url: http://127.0.0.1:3781
paths:
  /v1/identities:
    post:
      operationId: createIdentity
      tags: [identities]
      description: >-
        Makes an account. Without a password only an admin can change it later.
      security: [{}, {session: []}, {admin: []}]
      parameters:
        - name: Idempotency-Key
          in: header
          schema: {type: string, minLength: 1, maxLength: 255}
          description: "The same request with the same key is done once, and answered the same again for a day."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "`majority`, `all` that are there, or how many members shall have it on disk before it is answered."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewIdentity'}
      responses:
        "201":
          description: Done.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Identity'}
        "409":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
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
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
    get:
      operationId: listIdentities
      tags: [identities]
      description: >-
        With `login` the one account of that login; else a page of all, in the order of their creation; with `begins` or `email` of those that it finds.
      security: [{}, {account: []}, {session: []}, {admin: []}]
      parameters:
        - name: begins
          in: query
          schema: {type: string}
          description: "Beginnings of words: of the login, or of words of the real name, in any case, with or without accents. For admins, three or more characters also match any part of an e-mail address."
        - name: email
          in: query
          schema: {type: string}
          description: "Whose it is, and who says so. From admins only."
        - name: groups
          in: query
          schema: {type: boolean, default: false}
          description: "Also the groups that each is in. From admins only."
        - name: login
          in: query
          schema: {type: string}
          description: "The login of one account, in any case."
        - name: limit
          in: query
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
          description: "The most that a page holds."
        - name: after
          in: query
          schema: {type: string}
          description: "What the page before had as `next`."
        - name: secrets
          in: query
          schema: {type: boolean, default: false}
          description: "Also what is kept of passwords, to take them elsewhere. From admin tokens only."
        - name: If-None-Match
          in: header
          schema: {type: string}
          description: "An ETag: 304 if it is still that; on PUT `*`: only if there is none."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
      responses:
        "200":
          description: Done.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/IdentityOrPage'}
        "304":
          description: Done.
        "404":
          $ref: '#/components/responses/Problem'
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
  /v1/import:
    post:
      operationId: importPeople
      tags: [identities]
      description: >-
        Reads a list of people as it is, of any kind that `herald import` reads, and makes those who are not here, with their groups. Who is here stays as they are. It answers after a second or so: send the same again with `after` until `next` is null.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: file
          in: query
          schema: {type: string}
          description: "The name of the file, whose ending says what it is; else it is CSV."
        - name: columns
          in: query
          schema: {type: string}
          description: "What is what, such as `login=Email,name=Full name`."
        - name: encoding
          in: query
          schema: {type: string}
          description: "Where it is neither UTF-8 nor UTF-16, such as `windows-1252`."
        - name: preview
          in: query
          schema: {type: boolean, default: false}
          description: "Only tells what would be done."
        - name: after
          in: query
          schema: {type: string}
          description: "What the page before had as `next`."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "`majority`, `all` that are there, or how many members shall have it on disk before it is answered."
      requestBody:
        required: true
        content:
          application/octet-stream:
            schema: {type: string}
      responses:
        "200":
          description: Done.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Import'}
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
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
  /v1/identities/{uuid}:
    get:
      operationId: getIdentity
      tags: [identities]
      description: >-
        One account.
      security: [{}, {account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "Of the account, or of the group."
        - name: groups
          in: query
          schema: {type: boolean, default: false}
          description: "Also the groups that each is in. From admins only."
        - name: If-None-Match
          in: header
          schema: {type: string}
          description: "An ETag: 304 if it is still that; on PUT `*`: only if there is none."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
      responses:
        "200":
          description: Done.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Identity'}
        "304":
          description: Done.
        "404":
          $ref: '#/components/responses/Problem'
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
    patch:
      operationId: modifyIdentity
      tags: [identities]
      description: >-
        Changes what the body has. A new login or password, or being disabled, ends the open sessions of the account.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "Of the account, or of the group."
        - name: If-Match
          in: header
          schema: {type: string}
          description: "An ETag, or a list of them: only if it is still that version (else 412)."
        - name: Idempotency-Key
          in: header
          schema: {type: string, minLength: 1, maxLength: 255}
          description: "The same request with the same key is done once, and answered the same again for a day."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "`majority`, `all` that are there, or how many members shall have it on disk before it is answered."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/IdentityPatch'}
          application/merge-patch+json:
            schema: {$ref: '#/components/schemas/IdentityPatch'}
      responses:
        "200":
          description: Done.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Identity'}
        "404":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "412":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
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
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
    delete:
      operationId: deleteIdentity
      tags: [identities]
      description: >-
        Deletes an account. Its open sessions end; its login is free.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "Of the account, or of the group."
        - name: If-Match
          in: header
          schema: {type: string}
          description: "An ETag, or a list of them: only if it is still that version (else 412)."
        - name: Idempotency-Key
          in: header
          schema: {type: string, minLength: 1, maxLength: 255}
          description: "The same request with the same key is done once, and answered the same again for a day."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "`majority`, `all` that are there, or how many members shall have it on disk before it is answered."
      responses:
        "204":
          description: Done.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "404":
          $ref: '#/components/responses/Problem'
        "412":
          $ref: '#/components/responses/Problem'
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
        "422":
          $ref: '#/components/responses/Problem'
  /v1/identities/{uuid}/groups:
    get:
      operationId: listGroupsOf
      tags: [groups]
      description: >-
        The groups that the account is in, in the order of their creation.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "Of the account, or of the group."
        - name: limit
          in: query
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
          description: "The most that a page holds."
        - name: after
          in: query
          schema: {type: string}
          description: "What the page before had as `next`."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
      responses:
        "200":
          description: Done.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/GroupPage'}
        "404":
          $ref: '#/components/responses/Problem'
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
  /v1/sessions:
    post:
      operationId: signIn
      tags: [sessions]
      description: >-
        Signs in from a web page: sets the cookie that other requests are then let in by.
      security: []
      parameters:
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "`majority`, `all` that are there, or how many members shall have it on disk before it is answered."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/SignIn'}
      responses:
        "201":
          description: Done.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Session'}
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
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
  /v1/sessions/self:
    get:
      operationId: getSession
      tags: [sessions]
      description: >-
        Who is signed in by the cookie.
      security: [{session: []}]
      parameters:
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
      responses:
        "200":
          description: Done.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Session'}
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
      description: >-
        Signs out.
      security: [{session: []}]
      parameters:
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "`majority`, `all` that are there, or how many members shall have it on disk before it is answered."
      responses:
        "204":
          description: Done.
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
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
  /v1/identities/{uuid}/links:
    post:
      operationId: makeLink
      tags: [sessions]
      description: >-
        Makes an address at which the account's owner sets a password, once, within 7 days.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "Of the account, or of the group."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "`majority`, `all` that are there, or how many members shall have it on disk before it is answered."
      responses:
        "201":
          description: Done.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Link'}
        "404":
          $ref: '#/components/responses/Problem'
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
        "422":
          $ref: '#/components/responses/Problem'
  /v1/identities/{uuid}/sessions:
    get:
      operationId: listSessions
      tags: [sessions]
      description: >-
        Browsers that the account is signed in with, 20 at most.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "Of the account, or of the group."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
      responses:
        "200":
          description: Done.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Sessions'}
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
      operationId: endSessions
      tags: [sessions]
      description: >-
        Ends all of them but the one that asks.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "Of the account, or of the group."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "`majority`, `all` that are there, or how many members shall have it on disk before it is answered."
      responses:
        "204":
          description: Done.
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
        "429":
          $ref: '#/components/responses/Problem'
        "503":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
  /v1/identities/{uuid}/sessions/{session}:
    delete:
      operationId: endSession
      tags: [sessions]
      description: >-
        Ends one of them.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "Of the account, or of the group."
        - name: session
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "Its `id`."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "`majority`, `all` that are there, or how many members shall have it on disk before it is answered."
      responses:
        "204":
          description: Done.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "404":
          $ref: '#/components/responses/Problem'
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
        "422":
          $ref: '#/components/responses/Problem'
  /v1/groups:
    post:
      operationId: createGroup
      tags: [groups]
      description: >-
        Makes a group.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: Idempotency-Key
          in: header
          schema: {type: string, minLength: 1, maxLength: 255}
          description: "The same request with the same key is done once, and answered the same again for a day."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "`majority`, `all` that are there, or how many members shall have it on disk before it is answered."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewGroup'}
      responses:
        "201":
          description: Done.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Group'}
        "409":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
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
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
    get:
      operationId: listGroups
      tags: [groups]
      description: >-
        With `name` the one group of that name; else a page: for an admin of all, for others of those that they are in.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: name
          in: query
          schema: {type: string}
          description: "The name of one group, in any case."
        - name: limit
          in: query
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
          description: "The most that a page holds."
        - name: after
          in: query
          schema: {type: string}
          description: "What the page before had as `next`."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
      responses:
        "200":
          description: Done.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/GroupOrPage'}
        "404":
          $ref: '#/components/responses/Problem'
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
  /v1/groups/{uuid}:
    get:
      operationId: getGroup
      tags: [groups]
      description: >-
        One group, for its members and for admins.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "Of the account, or of the group."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
      responses:
        "200":
          description: Done.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Group'}
        "404":
          $ref: '#/components/responses/Problem'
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
    patch:
      operationId: modifyGroup
      tags: [groups]
      description: >-
        Changes what the body has.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "Of the account, or of the group."
        - name: If-Match
          in: header
          schema: {type: string}
          description: "An ETag, or a list of them: only if it is still that version (else 412)."
        - name: Idempotency-Key
          in: header
          schema: {type: string, minLength: 1, maxLength: 255}
          description: "The same request with the same key is done once, and answered the same again for a day."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "`majority`, `all` that are there, or how many members shall have it on disk before it is answered."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/GroupPatch'}
          application/merge-patch+json:
            schema: {$ref: '#/components/schemas/GroupPatch'}
      responses:
        "200":
          description: Done.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Group'}
        "404":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
        "412":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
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
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
    delete:
      operationId: deleteGroup
      tags: [groups]
      description: >-
        Deletes a group. Its members stay as they are.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "Of the account, or of the group."
        - name: If-Match
          in: header
          schema: {type: string}
          description: "An ETag, or a list of them: only if it is still that version (else 412)."
        - name: Idempotency-Key
          in: header
          schema: {type: string, minLength: 1, maxLength: 255}
          description: "The same request with the same key is done once, and answered the same again for a day."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "`majority`, `all` that are there, or how many members shall have it on disk before it is answered."
      responses:
        "204":
          description: Done.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "404":
          $ref: '#/components/responses/Problem'
        "412":
          $ref: '#/components/responses/Problem'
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
        "422":
          $ref: '#/components/responses/Problem'
  /v1/groups/{uuid}/members:
    get:
      operationId: listMembers
      tags: [groups]
      description: >-
        Who is in a group, for its members and for admins, in the order in which they joined.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "Of the account, or of the group."
        - name: limit
          in: query
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
          description: "The most that a page holds."
        - name: after
          in: query
          schema: {type: string}
          description: "What the page before had as `next`."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
      responses:
        "200":
          description: Done.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/MemberPage'}
        "404":
          $ref: '#/components/responses/Problem'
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
  /v1/groups/{uuid}/members/{member}:
    put:
      operationId: putMember
      tags: [groups]
      description: >-
        Takes an account into a group, or changes whether it is muted there.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "Of the account, or of the group."
        - name: member
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "Of the account."
        - name: Idempotency-Key
          in: header
          schema: {type: string, minLength: 1, maxLength: 255}
          description: "The same request with the same key is done once, and answered the same again for a day."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "`majority`, `all` that are there, or how many members shall have it on disk before it is answered."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Membership'}
      responses:
        "204":
          description: Done.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "404":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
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
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
    delete:
      operationId: deleteMember
      tags: [groups]
      description: >-
        Takes an account out of a group.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: uuid
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "Of the account, or of the group."
        - name: member
          in: path
          required: true
          schema: {$ref: '#/components/schemas/Uuid'}
          description: "Of the account."
        - name: Idempotency-Key
          in: header
          schema: {type: string, minLength: 1, maxLength: 255}
          description: "The same request with the same key is done once, and answered the same again for a day."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "`majority`, `all` that are there, or how many members shall have it on disk before it is answered."
      responses:
        "204":
          description: Done.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "404":
          $ref: '#/components/responses/Problem'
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
        "422":
          $ref: '#/components/responses/Problem'
  /v1/activities:
    post:
      operationId: postActivity
      tags: [activities]
      description: >-
        Publishes an activity to everyone who listens now, or `to` a group that the account is in, stamped with its login like any other.
      security: [{account: []}, {session: []}]
      parameters:
        - name: to
          in: query
          schema: {type: string}
          description: "A group, by its name or uuid: only its members hear it."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Activity'}
          application/activity+json:
            schema: {$ref: '#/components/schemas/Activity'}
          application/ld+json:
            schema: {$ref: '#/components/schemas/Activity'}
      responses:
        "202":
          description: Done.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Accepted'}
        "403":
          $ref: '#/components/responses/Problem'
        "404":
          $ref: '#/components/responses/Problem'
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
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "415":
          $ref: '#/components/responses/Problem'
    get:
      operationId: hearActivities
      tags: [activities]
      description: >-
        Activities as Server-Sent Events. Whoever comes again with the `id` of the last event, at any server of the tree, hears what came meanwhile, or how much of it is gone. `since` may also say how long ago, such as `5m`. A comment comes every 15 s when nothing else does.
      security: [{}, {account: []}, {session: []}, {admin: []}]
      parameters:
        - name: since
          in: query
          schema: {type: string}
          description: "The `id` of the last event that came, or the time of the last step: what came after it."
        - name: last
          in: query
          schema: {type: integer, minimum: 0, default: 0}
          description: "Without `since`: so many of the latest come first."
        - name: rooms
          in: query
          schema: {type: boolean, default: false}
          description: "Also what is said to the groups of who asks."
        - name: heartbeat
          in: query
          schema: {type: integer, minimum: 1, maximum: 60}
          description: "The server sends a heartbeat that scripts can see after this many seconds of silence."
        - name: lastEventId
          in: query
          schema: {type: string}
          description: "As the header, of scripts that cannot send it."
        - name: Last-Event-ID
          in: header
          schema: {type: string}
          description: "As `since`, and before it; browsers send it."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
      responses:
        "200":
          description: Done.
          content:
            text/event-stream:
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
  /v1/activities/{origin}/{number}:
    delete:
      operationId: deleteActivity
      tags: [activities]
      description: >-
        Takes an activity back, by the `name` that listeners are told: for the account that has said it, and for admins, at the server where it was said, or at any member of its cluster. Who heard it is told, who comes later is spared it.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: origin
          in: path
          required: true
          schema: {type: string}
          description: "The first part of its `name`: a server."
        - name: number
          in: path
          required: true
          schema: {type: integer, minimum: 1}
          description: "The second part of its `name`."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
      responses:
        "204":
          description: Done.
        "404":
          $ref: '#/components/responses/Problem'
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
  /v1/stream:
    get:
      operationId: openStream
      tags: [activities]
      description: >-
        A WebSocket. Its text messages are lines of the stream's protocol: what is said is heard as by a client that goes on by cursors, and `ACTIVITY_MESSAGE` needs no secret.
      security: [{}, {account: []}, {session: []}, {admin: []}]
      parameters:
        - name: since
          in: query
          schema: {type: string}
          description: "The `id` of the last event that came, or the time of the last step: what came after it."
        - name: last
          in: query
          schema: {type: integer, minimum: 0, default: 0}
          description: "Without `since`: so many of the latest come first."
        - name: rooms
          in: query
          schema: {type: boolean, default: false}
          description: "Also what is said to the groups of who asks."
        - name: heartbeat
          in: query
          schema: {type: integer, minimum: 1, maximum: 60}
          description: "The server sends a heartbeat that scripts can see after this many seconds of silence."
        - name: lastEventId
          in: query
          schema: {type: string}
          description: "As the header, of scripts that cannot send it."
        - name: Last-Event-ID
          in: header
          schema: {type: string}
          description: "As `since`, and before it; browsers send it."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
      responses:
        "101":
          description: Done.
        "426":
          $ref: '#/components/responses/Problem'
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
  /v1/settings:
    get:
      operationId: listSettings
      tags: [settings]
      description: >-
        A page of the settings whose keys begin with `prefix`, in the order of their bytes, without their values.
      security: [{}, {account: []}, {session: []}, {admin: []}]
      parameters:
        - name: prefix
          in: query
          schema: {type: string}
          description: "What the keys begin with."
        - name: limit
          in: query
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
          description: "The most that a page holds."
        - name: after
          in: query
          schema: {type: string}
          description: "What the page before had as `next`."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
      responses:
        "200":
          description: Done.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/SettingPage'}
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
      description: >-
        The value of a setting, as it was put.
      security: [{}, {account: []}, {session: []}, {admin: []}]
      parameters:
        - name: key
          in: path
          required: true
          schema: {type: string, maxLength: 255}
          description: "1 to 255 printable ASCII characters without blanks; slashes may stand as they are."
        - name: If-None-Match
          in: header
          schema: {type: string}
          description: "An ETag: 304 if it is still that; on PUT `*`: only if there is none."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
      responses:
        "200":
          description: Done.
          content:
            application/octet-stream:
              schema: {type: string}
        "304":
          description: Done.
        "404":
          $ref: '#/components/responses/Problem'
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
      operationId: putSetting
      tags: [settings]
      description: >-
        Makes (201) or replaces (200) a setting. With `If-Match` only that version, with `If-None-Match: *` only when there is none.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: key
          in: path
          required: true
          schema: {type: string, maxLength: 255}
          description: "1 to 255 printable ASCII characters without blanks; slashes may stand as they are."
        - name: If-Match
          in: header
          schema: {type: string}
          description: "An ETag, or a list of them: only if it is still that version (else 412)."
        - name: If-None-Match
          in: header
          schema: {type: string}
          description: "An ETag: 304 if it is still that; on PUT `*`: only if there is none."
        - name: Idempotency-Key
          in: header
          schema: {type: string, minLength: 1, maxLength: 255}
          description: "The same request with the same key is done once, and answered the same again for a day."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "`majority`, `all` that are there, or how many members shall have it on disk before it is answered."
      requestBody:
        required: true
        content:
          application/octet-stream:
            schema: {type: string}
      responses:
        "200":
          description: Done.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Setting'}
        "201":
          description: Done.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Setting'}
        "412":
          $ref: '#/components/responses/Problem'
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
        "411":
          $ref: '#/components/responses/Problem'
        "413":
          $ref: '#/components/responses/Problem'
        "422":
          $ref: '#/components/responses/Problem'
    delete:
      operationId: deleteSetting
      tags: [settings]
      description: >-
        Deletes a setting.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: key
          in: path
          required: true
          schema: {type: string, maxLength: 255}
          description: "1 to 255 printable ASCII characters without blanks; slashes may stand as they are."
        - name: If-Match
          in: header
          schema: {type: string}
          description: "An ETag, or a list of them: only if it is still that version (else 412)."
        - name: Idempotency-Key
          in: header
          schema: {type: string, minLength: 1, maxLength: 255}
          description: "The same request with the same key is done once, and answered the same again for a day."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
        - name: Herald-Write-Concern
          in: header
          schema: {type: string, default: majority}
          description: "`majority`, `all` that are there, or how many members shall have it on disk before it is answered."
      responses:
        "204":
          description: Done.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/Replayed'}
            Herald-Copies: {$ref: '#/components/headers/Copies'}
            Herald-Away: {$ref: '#/components/headers/Away'}
        "404":
          $ref: '#/components/responses/Problem'
        "412":
          $ref: '#/components/responses/Problem'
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
        "422":
          $ref: '#/components/responses/Problem'
  /v1/changes:
    get:
      operationId: followChanges
      tags: [changes]
      description: >-
        The change log as Server-Sent Events, from the clock `since` (or `Last-Event-ID`) on, without secrets and values; without either, what changes from now on. A comment comes every 15 s when nothing else does.
      security: [{}, {account: []}, {session: []}, {admin: []}]
      parameters:
        - name: since
          in: query
          schema: {type: string}
          description: "The `id` of the last event that came, or the time of the last step: what came after it."
        - name: lastEventId
          in: query
          schema: {type: string}
          description: "As the header, of scripts that cannot send it."
        - name: Last-Event-ID
          in: header
          schema: {type: string}
          description: "As `since`, and before it; browsers send it."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
      responses:
        "200":
          description: Done.
          content:
            text/event-stream:
              schema: {type: string}
        "410":
          $ref: '#/components/responses/Problem'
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
  /v1/backup:
    get:
      operationId: getBackup
      tags: [backup]
      description: >-
        The whole roll at one moment, passwords as their hashes, as a file that `herald restore` makes a data directory of. It begins when the copy is made, which may take a while.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: with
          in: query
          schema: {enum: [key]}
          description: "`key`: with the TLS key and certificate that the server has made itself."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
      responses:
        "200":
          description: Done.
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
  /openapi.yaml:
    get:
      operationId: document
      tags: [health]
      description: >-
        This document.
      security: []
      responses:
        "200":
          description: Done.
          content:
            application/yaml:
              schema: {type: string}
  /v1/about:
    get:
      operationId: about
      tags: [health]
      description: >-
        What anybody may know of the server, before they sign in.
      security: []
      responses:
        "200":
          description: Done.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/About'}
        "503":
          $ref: '#/components/responses/Problem'
  /v1/servers:
    get:
      operationId: listServers
      tags: [cluster]
      description: >-
        The servers of the tree as this one knows them, itself first, and the members of its cluster that are away.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
      responses:
        "200":
          description: Done.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Servers'}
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
      description: >-
        The last hour of the server that is asked, in steps of ten seconds.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: since
          in: query
          schema: {type: string}
          description: "The `id` of the last event that came, or the time of the last step: what came after it."
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
      responses:
        "200":
          description: Done.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Load'}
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
      description: >-
        The members of the cluster, in the order of their admission, as this one sees them.
      security: [{}, {account: []}, {session: []}, {admin: []}]
      parameters:
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
      responses:
        "200":
          description: Done.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Cluster'}
        "404":
          $ref: '#/components/responses/Problem'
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
  /v1/cluster/tokens:
    post:
      operationId: makeJoinToken
      tags: [cluster]
      description: >-
        Makes a token that lets one machine join, within an hour.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
      responses:
        "201":
          description: Done.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/JoinToken'}
        "404":
          $ref: '#/components/responses/Problem'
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
  /v1/cluster/members/{name}:
    delete:
      operationId: removeMember
      tags: [cluster]
      description: >-
        Takes a member out; `self`: the one that is asked. Its copy of the roll stays where it is.
      security: [{account: []}, {session: []}, {admin: []}]
      parameters:
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
      responses:
        "202":
          description: Done.
        "404":
          $ref: '#/components/responses/Problem'
        "409":
          $ref: '#/components/responses/Problem'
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
      description: >-
        This process answers.
      security: []
      responses:
        "200":
          description: Done.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Health'}
  /health/ready:
    get:
      operationId: ready
      tags: [health]
      description: >-
        This server can be given work: it reads its store and is not stopping.
      security: []
      responses:
        "200":
          description: Done.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Health'}
        "503":
          $ref: '#/components/responses/Problem'
  /metrics:
    get:
      operationId: metrics
      tags: [health]
      description: >-
        Metrics in the text format of Prometheus. The option `metrics` decides who may read them.
      security: [{}, {account: []}, {session: []}, {admin: []}]
      parameters:
        - name: Herald-Clock
          in: header
          schema: {type: string}
          description: "EPOCH.CLOCK of an answer: wait until this server has reached it."
        - name: Herald-Consistency
          in: header
          schema: {enum: [local, causal, linearizable]}
          description: "How fresh what is read must be."
      responses:
        "200":
          description: Done.
          content:
            text/plain:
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
components:
  headers:
    Replayed:
      description: >-
        The request was done before, under its Idempotency-Key; this is the answer that it got then.
      schema: {const: "true"}
    Copies:
      description: >-
        How many members of the cluster have the change on their disks; told when Herald-Write-Concern asked for more than a majority.
      schema: {type: integer, minimum: 1}
    Away:
      description: Beside Herald-Copies, the members that are not there.
      schema: {type: string}
  responses:
    Problem:
      description: What is wrong, and what to do.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
  securitySchemes:
    account: {type: http, scheme: basic, description: An account's login and password.}
    admin: {type: http, scheme: bearer, description: "An admin token; an admin's own login and password do, too."}
    session: {type: apiKey, in: cookie, name: herald_3781, description: "Of `signIn`; named after the port that is asked."}
  schemas:
    Uuid: {type: string, pattern: '^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$'}
    Time: {type: string, pattern: '^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$'}
    Login:
      type: string
      minLength: 1
      description: >-
        1 to 64 characters without white space, control or invisible characters; kept as NFC, unique without
        regard to case. "anonymous" is nobody's.
    Identity:
      type: object
      additionalProperties: false
      required: [uuid, login, name, created_at, modified_at, created_from]
      properties:
        uuid: {$ref: '#/components/schemas/Uuid'}
        login: {$ref: '#/components/schemas/Login'}
        name: {type: string, description: The real name; may be empty.}
        created_at: {$ref: '#/components/schemas/Time'}
        modified_at: {$ref: '#/components/schemas/Time'}
        created_from: {type: string, description: The address of the client that made it.}
        email: {type: string, description: "Told to the account itself and to admins, as the next three; absent: none."}
        email_verified: {const: true, description: "It is theirs, an admin says; nobody else may have it so."}
        disabled: {const: true, description: They are let in nowhere.}
        admin: {const: true}
        groups: {type: array, items: {type: string}, description: "Names, where `groups` asks for them."}
        password_hash:
          type: [string, 'null']
          description: Only where `secrets` asks for it; null where there is no password.
    IdentityPage:
      type: object
      additionalProperties: false
      required: [identities, next]
      properties:
        identities: {type: array, items: {$ref: '#/components/schemas/Identity'}}
        next: {type: [string, 'null'], description: "Send it as `after`; null: this was the last page."}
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
        password: {type: [string, 'null'], description: "1 to 1024 bytes; null: none."}
        password_hash: {$ref: '#/components/schemas/PasswordHash'}
        email: {type: [string, 'null'], description: "At most 254 bytes."}
        email_verified: {type: boolean, description: "From admins only, as the next two."}
        disabled: {type: boolean}
        admin: {type: boolean, description: "From admins who are people."}
        uuid:
          type: string
          description: Of an account that comes from another roll. From admin tokens only, as those below.
        created_at: {$ref: '#/components/schemas/Time'}
        modified_at: {$ref: '#/components/schemas/Time'}
        created_from: {type: string, description: At most 64 printable ASCII characters.}
    Import:
      type: object
      additionalProperties: false
      required: [columns, first, made, present, refused, no_password, lines, next]
      properties:
        separator: {type: string, description: Of CSV.}
        columns:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [name]
            properties: {name: {type: string}, is: {type: string, description: "Absent: not used."}}
        first: {type: array, maxItems: 5, items: {$ref: '#/components/schemas/Listed'}}
        made: {type: integer, description: "This and the next three: since `after`."}
        present: {type: integer, description: "Who is here already, by the same name."}
        refused: {type: integer}
        no_password: {type: integer, description: Of those who are made.}
        disabled: {type: integer, description: The number of created accounts that are disabled.}
        joined: {type: integer, description: The number of existing accounts that get a new group.}
        notes:
          type: array
          maxItems: 1000
          description: Existing accounts that get a new group, or that keep another status than the file has.
          items:
            type: object
            additionalProperties: false
            required: [line, login, why]
            properties: {line: {type: integer}, login: {type: string}, why: {type: string}}
        lines:
          type: array
          maxItems: 1000
          description: Those that were refused.
          items:
            type: object
            additionalProperties: false
            required: [line, login, why]
            properties: {line: {type: integer}, login: {type: string}, why: {type: string}}
        next: {type: [string, 'null'], description: "Send it as `after`; null: this was all."}
        trouble: {type: string, description: Why nothing was read behind what it tells of.}
    Listed:
      type: object
      additionalProperties: false
      required: [login, name, email, groups, password]
      properties:
        login: {type: string}
        name: {type: string}
        email: {type: string}
        groups: {type: array, items: {type: string}}
        password: {type: boolean, description: Whether there is one.}
        disabled: {type: boolean, description: Present if the file marks the user as disabled.}
    PasswordHash:
      type: string
      description: >-
        Instead of a password: what another product has kept of it. From admin tokens only. docs/http.md lists the
        kinds.
    IdentityPatch:
      type: object
      additionalProperties: false
      minProperties: 1
      properties:
        login: {$ref: '#/components/schemas/Login'}
        name: {type: [string, 'null']}
        password: {type: [string, 'null'], description: "null takes it away."}
        password_hash: {$ref: '#/components/schemas/PasswordHash'}
        email: {type: [string, 'null']}
        email_verified: {type: boolean, description: "With the `email` that is meant."}
        disabled: {type: boolean}
        admin: {type: boolean}
    SignIn:
      type: object
      additionalProperties: false
      required: [password]
      oneOf: [{required: [login]}, {required: [link]}]
      properties:
        login: {$ref: '#/components/schemas/Login'}
        link: {type: string, description: "What stands behind `#link=` in the address of `makeLink`: sets the password."}
        password: {type: string}
        keep: {type: boolean, default: false, description: "For 30 days, also when the browser is closed; else for 12 hours at most."}
    Session:
      type: object
      additionalProperties: false
      required: [uuid, login, admin, until]
      properties:
        uuid: {$ref: '#/components/schemas/Uuid'}
        login: {$ref: '#/components/schemas/Login'}
        admin: {type: boolean}
        until: {$ref: '#/components/schemas/Time'}
    Link:
      type: object
      additionalProperties: false
      required: [address, until]
      properties:
        address: {type: string, description: Holds a secret.}
        until: {$ref: '#/components/schemas/Time'}
    Sessions:
      type: object
      additionalProperties: false
      required: [sessions]
      properties:
        sessions:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [id, client, address, since, until, self]
            properties:
              id: {$ref: '#/components/schemas/Uuid'}
              client: {type: string, description: "Browser and system, such as Firefox, Windows; may be empty."}
              address: {type: string, description: Where they signed in.}
              since: {$ref: '#/components/schemas/Time'}
              until: {$ref: '#/components/schemas/Time'}
              self: {type: boolean, description: It is the one that asks.}
    Group:
      type: object
      additionalProperties: false
      required: [uuid, name, members, created_at, modified_at]
      properties:
        uuid: {$ref: '#/components/schemas/Uuid'}
        name: {type: string, description: 1 to 64 characters; unique without regard to case.}
        members: {type: integer, minimum: 0, description: How many.}
        speakers: {type: string, description: "Of the members, only those of this group may speak; absent: all."}
        muted: {const: true, description: In the list of an account's groups; it may not speak there.}
        created_at: {$ref: '#/components/schemas/Time'}
        modified_at: {$ref: '#/components/schemas/Time'}
    GroupPage:
      type: object
      additionalProperties: false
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
        speakers: {type: [string, 'null'], description: The uuid of a group; null for all members.}
    GroupPatch:
      type: object
      additionalProperties: false
      minProperties: 1
      properties:
        name: {type: string}
        speakers: {type: [string, 'null']}
    Membership:
      type: object
      additionalProperties: false
      properties: {muted: {type: boolean, description: Left out it stays as it is.}}
    MemberPage:
      type: object
      additionalProperties: false
      required: [members, next]
      properties:
        members:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [uuid, login, name]
            properties:
              uuid: {$ref: '#/components/schemas/Uuid'}
              login: {$ref: '#/components/schemas/Login'}
              name: {type: string}
              muted: {const: true}
        next: {type: [string, 'null']}
    Setting:
      type: object
      additionalProperties: false
      required: [key, version, size, modified_at]
      properties:
        key: {type: string}
        version: {type: integer, minimum: 1}
        size: {type: integer, minimum: 0, maximum: 65536}
        modified_at: {$ref: '#/components/schemas/Time'}
    SettingPage:
      type: object
      additionalProperties: false
      required: [settings, next]
      properties:
        settings: {type: array, items: {$ref: '#/components/schemas/Setting'}}
        next: {type: [string, 'null']}
    Activity: {type: object, description: "Any object; `authenticated_user` is replaced."}
    Accepted:
      type: object
      additionalProperties: false
      required: [authenticated_user]
      properties: {authenticated_user: {$ref: '#/components/schemas/Login'}}
    Health:
      type: object
      additionalProperties: false
      required: [status]
      properties:
        status: {enum: [live, ready]}
        trouble: {type: string, description: "Of a server that is ready all the same: what is wrong, and what to do."}
    About:
      type: object
      additionalProperties: false
      required: [name, version, registration, anonymous, max_message, has_admin]
      properties:
        name: {type: string}
        stream_port: {type: integer, description: The TCP port of the stream protocol.}
        stream_tls: {type: boolean, description: Whether that port accepts TLS.}
        version: {type: string}
        registration: {enum: [open, admin], description: "This and the next two: as the options of these names say."}
        anonymous: {enum: [accept, refuse]}
        max_message: {type: integer, description: Bytes.}
        has_admin: {type: boolean, description: Whether an enabled admin has a password.}
        accounts: {type: integer, description: The number of users. Only with `metrics = public`.}
        connections: {type: integer, description: Open connections. Only with `metrics = public`.}
    Cluster:
      type: object
      additionalProperties: false
      required: [id, epoch, clock, majority, election, coordinator, members]
      properties:
        id: {type: string, description: The same for all members.}
        epoch: {type: integer}
        clock: {type: integer, description: Of the member that answers.}
        majority: {type: boolean, description: Whether enough members answer for something to be changed.}
        election: {enum: [stable, bully, random, rank, chain], description: By which rule one coordinates.}
        coordinator: {type: string, description: Its name; empty when nobody coordinates.}
        members: {type: array, items: {$ref: '#/components/schemas/Member'}}
        trouble: {type: string, description: "What is wrong with the cluster, and what to do; absent: nothing."}
    Member:
      type: object
      additionalProperties: false
      required: [name, rank, role, state, clock, lag_ms, address, http, stream, version]
      properties:
        name: {type: string}
        rank: {type: integer, description: "The lowest that was free when it was admitted."}
        role: {enum: [voter, standby], description: Whether it decides with others what is changed.}
        state: {enum: [coordinator, follower, joining, away]}
        clock: {type: integer}
        lag_ms: {type: integer, description: How long it has lacked what the one that answers has.}
        address: {type: string, description: "For members, HOST:PORT."}
        http: {type: string, description: "HOST:PORT; empty: it has no HTTP API."}
        stream: {type: string, description: "HOST:PORT"}
        version: {type: string}
        trouble: {type: string, description: "What is wrong with this member, and what to do; absent: nothing."}
    Servers:
      type: object
      additionalProperties: false
      required: [servers]
      properties:
        servers:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [id, parent, name, state, address, clients, version]
            properties:
              id: {type: string, description: Among servers.}
              parent: {type: string, description: "The `id` of the next one above it, or, of servers that are no neighbours, of the neighbour by which they are heard; empty: none."}
              name: {type: string, description: "Of members and of the one that answers; of others the address."}
              state: {enum: [coordinator, follower, joining, away, linked], description: "`linked`: it has accounts of its own."}
              address: {type: string, description: "HOST:PORT for clients; may be empty."}
              clients: {type: integer, description: That are logged in.}
              version: {type: string, description: "Of members and of the one that answers; else empty."}
    Load:
      type: object
      additionalProperties: false
      required: [cores, numbers, steps]
      properties:
        cores: {type: integer, description: Processors of the machine.}
        numbers:
          type: array
          description: What the numbers of a step are; there may be more at the end one day.
          prefixItems: [{const: at}, {const: activities}, {const: sign_ins}, {const: wrong}, {const: cpu_ms}, {const: listeners}, {const: connections}, {const: sent_us}, {const: disk_free}, {const: away}]
        steps:
          type: array
          maxItems: 360
          description: >-
            Oldest first. `at`: when it ended, in ms since 1970. In it: activities, logins that were right and `wrong`, processor time. At
            its end: who listens, all connections, within how many microseconds 99 of 100 activities were sent to all, bytes free on the disk,
            members of the cluster that are away.
          items: {type: array, items: {type: integer}}
    JoinToken:
      type: object
      additionalProperties: false
      required: [token]
      properties: {token: {type: string, description: A secret.}}
    Change:
      description: The data of one event of the change log.
      type: object
      additionalProperties: false
      required: [clock, kind, at]
      properties:
        clock: {type: string, pattern: '^\d+\.\d+$'}
        kind:
          enum: [create, modify, delete, setting_put, setting_delete, token_add, token_revoke, group_add, group_modify,
            group_delete, member_add, member_remove]
        at: {$ref: '#/components/schemas/Time'}
        uuid: {$ref: '#/components/schemas/Uuid'}
        login: {type: string}
        name: {type: string}
        key: {type: string}
        group: {$ref: '#/components/schemas/Uuid'}
        member: {$ref: '#/components/schemas/Uuid'}
        sets: {type: array, items: {enum: [login, name, password, email, disabled, admin]}}
    Problem:
      description: What is wrong, and what to do (RFC 9457).
      type: object
      additionalProperties: false
      required: [type, title, status, code]
      properties:
        type: {type: string, pattern: '^urn:herald:problem:'}
        title: {type: string}
        status: {type: integer}
        detail: {type: string}
        field: {type: string, description: "The member, parameter or header that it is about."}
        code:
          enum:
            - bad_request
            - json_malformed
            - parameter_invalid
            - header_invalid
            - credentials_missing
            - credentials_wrong
            - forbidden
            - not_a_speaker
            - no_such_resource
            - identity_absent
            - group_absent
            - setting_absent
            - session_absent
            - activity_absent
            - not_in_a_cluster
            - member_absent
            - method_not_allowed
            - request_timeout
            - login_taken
            - email_taken
            - group_taken
            - last_admin
            - full
            - uuid_taken
            - member_needed
            - changes_gone
            - length_required
            - version_mismatch
            - body_too_large
            - target_too_long
            - media_type_unsupported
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
            - outcome_unknown
            - stopping
            - http_version
