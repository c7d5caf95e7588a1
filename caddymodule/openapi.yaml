openapi: 3.1.0
info:
  title: ticketrush waiting room
  version: '1'
  description: |
    The endpoints that an edge serves for each waiting room. A client calls `join` once, repeats `claim` until it gets a pass, and sends that pass with
    its requests to the site or to stockd.

    - A place or a pass is sent as `Authorization: WaitingRoom <token>`. Browsers on the same site can use the room's cookies instead.
    - Errors are RFC 9457 problem documents. docs/reference/problems.md lists their types.
    - A request body has at most 16 KiB, and may be omitted. The waiting page also posts HTML forms, which get a redirect or a page.
    - A POST from a page on another origin gets 403, unless the room's `origins` option lists that origin.
    - Ranks are 64-bit numbers, and are written as decimal strings.
servers:
  - url: /
tags:
  - {name: queue, description: Places and passes.}
  - {name: status, description: Cacheable state that is the same for all visitors.}
  - {name: audit, description: Proof that the draw and the admissions were fair.}
  - {name: backend, description: 'For sites, proxies and load balancers.'}
  - {name: page, description: The waiting page.}
security: []

paths:
  /.wr/v1/{room}/join:
    parameters: [{$ref: '#/components/parameters/Room'}]
    post:
      operationId: join
      tags: [queue]
      summary: Join the queue.
      description: |
        Returns the caller's current place, or else a new one, and sets the place's cookie. A retry with the same `nonce` or `key` gets the same visitor ID.
      security: [{token: []}, {}]
      parameters:
        - {$ref: '#/components/parameters/Include'}
        - {$ref: '#/components/parameters/Event'}
      requestBody:
        content: {application/json: {schema: {$ref: '#/components/schemas/JoinRequest'}}}
      responses:
        '200':
          description: The place.
          headers: {Wr-State: {$ref: '#/components/headers/State'}, Wr-Position: {$ref: '#/components/headers/Position'}, Wr-Next-Poll: {$ref: '#/components/headers/NextPoll'}, Retry-After: {$ref: '#/components/headers/RetryAfter'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Place'}}}
        default: {$ref: '#/components/responses/Rejected'}

  /.wr/v1/{room}/place:
    parameters: [{$ref: '#/components/parameters/Room'}]
    get:
      operationId: getPlace
      tags: [queue]
      summary: Get the position of a place.
      description: |
        Needs a place or a pass. Keep the returned `place`, which can differ from the one that was sent.
      security: [{token: []}, {}]
      parameters:
        - {$ref: '#/components/parameters/Include'}
        - {$ref: '#/components/parameters/Return'}
      responses:
        '200':
          description: The place.
          headers: {Wr-State: {$ref: '#/components/headers/State'}, Wr-Position: {$ref: '#/components/headers/Position'}, Wr-Next-Poll: {$ref: '#/components/headers/NextPoll'}, Retry-After: {$ref: '#/components/headers/RetryAfter'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Place'}}}
        default: {$ref: '#/components/responses/Rejected'}

  /.wr/v1/{room}/claim:
    parameters: [{$ref: '#/components/parameters/Room'}]
    post:
      operationId: claim
      tags: [queue]
      summary: Exchange a place for a pass.
      description: |
        Needs a place. Repeat the request after `next_poll_ms` until the status is 201. A bound place needs `key`, `challenge` and `signature`;
        without them, the response is 401 with a `challenge`.
      security: [{token: []}, {}]
      requestBody:
        content: {application/json: {schema: {$ref: '#/components/schemas/ClaimRequest'}}}
      responses:
        '201':
          description: The visitor is admitted.
          content: {application/json: {schema: {$ref: '#/components/schemas/Pass'}}}
        '202':
          description: The visitor must keep waiting.
          headers: {Wr-State: {$ref: '#/components/headers/State'}, Wr-Position: {$ref: '#/components/headers/Position'}, Wr-Next-Poll: {$ref: '#/components/headers/NextPoll'}, Retry-After: {$ref: '#/components/headers/RetryAfter'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Waiting'}}}
        default: {$ref: '#/components/responses/Rejected'}

  /.wr/v1/{room}/renew:
    parameters: [{$ref: '#/components/parameters/Room'}]
    post:
      operationId: renew
      tags: [queue]
      summary: Extend a pass.
      description: |
        Needs a pass. After the visitor's turn has ended, the response is 409 `/problems/longest-stay`.
      security: [{token: []}, {}]
      requestBody:
        content: {application/json: {schema: {$ref: '#/components/schemas/RenewRequest'}}}
      responses:
        '200':
          description: The new pass.
          content: {application/json: {schema: {$ref: '#/components/schemas/Pass'}}}
        default: {$ref: '#/components/responses/Rejected'}

  /.wr/v1/{room}/leave:
    parameters: [{$ref: '#/components/parameters/Room'}]
    post:
      operationId: leave
      tags: [queue]
      summary: Give up the pass and the place.
      description: |
        Needs a pass or a place. Only a pass frees the visitor's slot.
      security: [{token: []}, {}]
      responses:
        '204': {description: The visitor has left.}
        default: {$ref: '#/components/responses/Rejected'}

  /.wr/v1/{room}/offer:
    parameters: [{$ref: '#/components/parameters/Room'}]
    post:
      operationId: offerPlace
      tags: [queue]
      summary: Get a code that moves the place to another device.
      description: |
        Needs a place. A new code replaces the previous one. With `code`, the request only checks that this code is still pending.
      security: [{token: []}, {}]
      requestBody:
        content: {application/json: {schema: {$ref: '#/components/schemas/OfferRequest'}}}
      responses:
        '200':
          description: The handover code.
          content: {application/json: {schema: {$ref: '#/components/schemas/Offer'}}}
        default: {$ref: '#/components/responses/Rejected'}

  /.wr/v1/{room}/handover:
    parameters: [{$ref: '#/components/parameters/Room'}]
    post:
      operationId: takePlace
      tags: [queue]
      summary: Take over a place with a handover code.
      description: |
        Also accepts an access code.
      security: [{token: []}, {}]
      parameters:
        - {$ref: '#/components/parameters/Include'}
      requestBody:
        content: {application/json: {schema: {$ref: '#/components/schemas/HandoverRequest'}}}
      responses:
        '200':
          description: The place.
          headers: {Wr-State: {$ref: '#/components/headers/State'}, Wr-Position: {$ref: '#/components/headers/Position'}, Wr-Next-Poll: {$ref: '#/components/headers/NextPoll'}, Retry-After: {$ref: '#/components/headers/RetryAfter'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Place'}}}
        default: {$ref: '#/components/responses/Rejected'}

  /.wr/v1/{room}/frontier:
    parameters: [{$ref: '#/components/parameters/Room'}]
    get:
      operationId: getFrontier
      tags: [status]
      summary: Get the room's public state.
      description: |
        The document is the same for all visitors, and may be cached for a second. A visitor can claim once the frontier has reached their rank.
      parameters:
        - {$ref: '#/components/parameters/IfNoneMatch'}
        - {$ref: '#/components/parameters/Event'}
      responses:
        '200':
          description: The signed document.
          headers:
            Wr-Frontier-Key: {description: 'The Ed25519 key that verifies the signature, in base64.', schema: {type: string}}
            Wr-Event: {description: 'The event''s `slug`, `state` (open, soldout, closed, cancelled or unknown), and `left` and `held` tickets, as JSON. Set if the room has `event_path`. Responses with a place have it too.', schema: {type: string}}
            Wr-Local-Passthrough: {description: Set while this edge lets all requests through., schema: {type: string, enum: ['true']}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Frontier'}}}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Rejected'}

  /.wr/v1/{room}/frontier/stream:
    parameters: [{$ref: '#/components/parameters/Room'}]
    get:
      operationId: streamFrontier
      tags: [status]
      summary: Stream the room's public state.
      description: |
        Server-sent events named `frontier`, each with the document of `getFrontier`. An edge serves 2,000 streams per room; other clients must poll.
      responses:
        '200':
          description: The stream.
          content: {text/event-stream: {schema: {type: string}}}
        default: {$ref: '#/components/responses/Rejected'}

  /.wr/v1/{room}/stock:
    parameters: [{$ref: '#/components/parameters/Room'}]
    get:
      operationId: getStock
      tags: [status]
      summary: Get the remaining tickets of the room's event.
      parameters:
        - {$ref: '#/components/parameters/IfNoneMatch'}
        - {$ref: '#/components/parameters/Event'}
      responses:
        '200':
          description: The cached counts.
          content: {application/json: {schema: {$ref: '#/components/schemas/Stock'}}}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Rejected'}

  /.wr/v1/{room}/receipt:
    parameters: [{$ref: '#/components/parameters/Room'}]
    get:
      operationId: getReceipt
      tags: [audit]
      summary: Get the proof of a place's position in the draw.
      description: |
        Needs a place or a pass. Before the draw, and for a place that was not in it, the response is 404.
      security: [{token: []}, {}]
      responses:
        '200':
          description: The receipt.
          content: {application/json: {schema: {$ref: '#/components/schemas/Receipt'}}}
        default: {$ref: '#/components/responses/Rejected'}

  /.wr/v1/{room}/log/draw:
    parameters: [{$ref: '#/components/parameters/Room'}]
    get:
      operationId: getDraw
      tags: [audit]
      summary: Get the complete draw.
      description: |
        The input of `stockd verify-draw`.
      parameters:
        - {$ref: '#/components/parameters/IfNoneMatch'}
      responses:
        '200':
          description: The draw.
          content: {text/plain: {schema: {type: string}}}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Rejected'}

  /.wr/v1/{room}/log/key:
    parameters: [{$ref: '#/components/parameters/Room'}]
    get:
      operationId: getLogKey
      tags: [audit]
      summary: Get the key that verifies the log's checkpoints.
      responses:
        '200':
          description: The verifier key of a signed note.
          content: {text/plain: {schema: {type: string}}}
        default: {$ref: '#/components/responses/Rejected'}

  /.wr/v1/{room}/log/checkpoint:
    parameters: [{$ref: '#/components/parameters/Room'}]
    get:
      operationId: getLogCheckpoint
      tags: [audit]
      summary: Get the size and root hash of the room's log.
      responses:
        '200':
          description: The checkpoint, as a signed note.
          content: {text/plain: {schema: {type: string}}}
        default: {$ref: '#/components/responses/Rejected'}

  /.wr/v1/{room}/log/tile/{tile}:
    parameters:
      - {$ref: '#/components/parameters/Room'}
      - {name: tile, in: path, required: true, description: 'The path of a tile, such as `0/000.p/5` or `entries/000`. It contains slashes.', schema: {type: string}}
    get:
      operationId: getLogTile
      tags: [audit]
      summary: Get hashes or entries of the room's log.
      responses:
        '200':
          description: The tile.
          content: {application/octet-stream: {schema: {type: string, format: binary}}}
        default: {$ref: '#/components/responses/Rejected'}

  /.wr/v1/{room}/verify:
    parameters: [{$ref: '#/components/parameters/Room'}]
    post:
      operationId: verifyPass
      tags: [backend]
      summary: Check a pass.
      description: |
        The pass comes from the body, or else from the Authorization header or the cookie. It is not renewed. An invalid pass gets a problem document.
      security: [{token: []}, {}]
      requestBody:
        content: {application/json: {schema: {$ref: '#/components/schemas/VerifyRequest'}}}
      responses:
        '200':
          description: The pass is valid.
          content: {application/json: {schema: {$ref: '#/components/schemas/VerifiedPass'}}}
        default: {$ref: '#/components/responses/Rejected'}

  /.wr/v1/{room}/health:
    parameters: [{$ref: '#/components/parameters/Room'}]
    get:
      operationId: getHealth
      tags: [backend]
      summary: Check whether new visitors can reach the site through this edge.
      parameters:
        - {name: owner, in: query, description: 'With `optional`, it is enough that admitted visitors can reach the site.', schema: {type: string, enum: [optional]}}
      responses:
        '200':
          description: The edge is healthy.
          content: {application/json: {schema: {$ref: '#/components/schemas/Health'}}}
        '503':
          description: The edge is not healthy.
          content: {application/json: {schema: {$ref: '#/components/schemas/Health'}}}
        default: {$ref: '#/components/responses/Rejected'}

  /.wr/v1/{room}/check:
    parameters: [{$ref: '#/components/parameters/Room'}]
    get:
      operationId: checkRequest
      tags: [backend]
      summary: Decide on a request for a forward-auth proxy.
      description: |
        Only for trusted proxies, which also send the visitor's own headers. Any method is accepted; with HEAD, a rejection issues no place.
      security: [{token: []}, {}]
      parameters:
        - {$ref: '#/components/parameters/ForwardedURI'}
        - {$ref: '#/components/parameters/ForwardedMethod'}
        - {$ref: '#/components/parameters/ForwardedHost'}
        - {name: relay, in: query, allowEmptyValue: true, description: 'If present, a rejection has the status that the visitor would get from an edge. The waiting page still has 401.', schema: {type: string}}
      responses:
        '204': {description: The request may proceed. Forward the X-Wr-* headers to the site and the cookies to the visitor.}
        '3XX': {$ref: '#/components/responses/Redirect'}
        '401': {$ref: '#/components/responses/MustWait'}
        default: {$ref: '#/components/responses/Rejected'}

  /.wr/v1/{room}/wait:
    parameters: [{$ref: '#/components/parameters/Room'}]
    get:
      operationId: waitForRequest
      tags: [backend]
      summary: Get the response for a request that checkRequest has rejected.
      description: |
        For proxies that cannot relay the response of `checkRequest`. Any method is accepted.
      security: [{token: []}, {}]
      parameters:
        - {$ref: '#/components/parameters/ForwardedURI'}
        - {$ref: '#/components/parameters/ForwardedMethod'}
        - {$ref: '#/components/parameters/ForwardedHost'}
      responses:
        '3XX': {$ref: '#/components/responses/Redirect'}
        '401': {$ref: '#/components/responses/MustWait'}
        default: {$ref: '#/components/responses/Rejected'}

  /.wr/v1/{room}/page:
    parameters: [{$ref: '#/components/parameters/Room'}]
    get:
      operationId: getPage
      tags: [page]
      summary: Get the waiting page.
      security: [{token: []}, {}]
      parameters:
        - {$ref: '#/components/parameters/Return'}
      responses:
        '2XX':
          description: The page.
          content: {text/html: {schema: {type: string}}}
        default: {$ref: '#/components/responses/Rejected'}

  /.wr/v1/{room}/enter:
    parameters: [{$ref: '#/components/parameters/Room'}]
    get:
      operationId: enter
      tags: [page]
      summary: Admit a client that has kept the cookie of a redirect.
      description: |
        The edge redirects clients here to test whether they keep cookies. Any method is accepted.
      security: [{token: []}, {}]
      parameters:
        - {$ref: '#/components/parameters/Return'}
      responses:
        '2XX':
          description: The waiting page for a browser without the cookie.
          content: {text/html: {schema: {type: string}}}
        '307': {$ref: '#/components/responses/Redirect'}
        default: {$ref: '#/components/responses/Rejected'}

  /.wr/v1/{room}/assets/{file}:
    parameters:
      - {$ref: '#/components/parameters/Room'}
      - {name: file, in: path, required: true, description: 'A file name, optionally preceded by the version of the page and a slash.', schema: {type: string}}
    get:
      operationId: getAsset
      tags: [page]
      summary: Get a script, style sheet or image of the waiting page.
      parameters:
        - {$ref: '#/components/parameters/IfNoneMatch'}
      responses:
        '200':
          description: The file.
          content: {'*/*': {schema: {type: string, format: binary}}}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Rejected'}

  /.wr/v1/{room}/openapi.yaml:
    parameters: [{$ref: '#/components/parameters/Room'}]
    get:
      operationId: getContract
      tags: [backend]
      summary: Get this document.
      parameters:
        - {$ref: '#/components/parameters/IfNoneMatch'}
      responses:
        '200':
          description: The document.
          content: {application/yaml: {schema: {type: string}}}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Rejected'}

components:
  securitySchemes:
    token:
      type: apiKey
      in: header
      name: Authorization
      description: '`WaitingRoom <token>`, with a place or a pass.'

  parameters:
    Room: {name: room, in: path, required: true, description: The room's name., schema: {type: string}, example: demo}
    Include: {name: Wr-Include, in: header, description: Adds a summary of the frontier document to the response., schema: {type: string, enum: [frontier]}}
    Event: {name: event, in: query, description: 'The slug of the visitor''s event, in a room with `event_path`. Default: the room''s `event`.', schema: {type: string}}
    Return: {name: return, in: query, description: The path of the site to which the visitor returns., schema: {type: string}}
    IfNoneMatch: {name: If-None-Match, in: header, description: The ETag of a cached response., schema: {type: string}}
    ForwardedURI: {name: X-Forwarded-Uri, in: header, description: The URI of the visitor's request. Required unless X-Original-URI is sent., schema: {type: string}}
    ForwardedMethod: {name: X-Forwarded-Method, in: header, description: The method of the visitor's request. X-Original-Method is accepted too., schema: {type: string}}
    ForwardedHost: {name: X-Forwarded-Host, in: header, description: The host of the visitor's request., schema: {type: string}}

  headers:
    State: {description: The visitor's state., schema: {type: string}}
    Position: {description: The visitor's position in the queue., schema: {type: string, pattern: '^[0-9]+$'}}
    NextPoll: {description: Milliseconds until the next poll., schema: {type: string, pattern: '^[0-9]+$'}}
    RetryAfter: {description: Seconds until the next attempt., schema: {type: string, pattern: '^[0-9]+$'}}

  responses:
    NotModified: {description: The cached response is current.}
    Redirect:
      description: A redirect for the visitor.
      headers: {Location: {description: The path to request next., schema: {type: string}}}
    MustWait:
      description: The visitor must wait. A browser's navigation gets the waiting page.
      content:
        application/problem+json: {schema: {$ref: '#/components/schemas/Problem'}}
        text/html: {schema: {type: string}}
    Rejected:
      description: The request was rejected. Retry it if the response has Retry-After.
      headers: {Retry-After: {$ref: '#/components/headers/RetryAfter'}}
      content: {application/problem+json: {schema: {$ref: '#/components/schemas/Problem'}}}

  schemas:
    Rank: {type: string, description: 'A position in the order of admission; lower ranks enter first. It is 0 before the draw.', pattern: '^[0-9]+$'}
    VisitorID: {type: string, description: A pseudonymous ID of the visitor., pattern: '^[0-9a-f]{32}$'}
    Class: {type: integer, description: '0: access code; 1: lobby; 2: later arrival; 3: slow lane.', minimum: 0, maximum: 3}
    VisitorState: {type: string, description: '`eligible` means that the visitor can claim a pass.', enum: [announced, lobby, queued, eligible, admitted, paused, soldout, ended]}
    Time: {type: string, format: date-time}
    Nonce: {type: string, description: A random value that makes a retry return the same place., pattern: '^[A-Za-z0-9_-]{22,128}$'}
    Key: {type: string, description: 'A public P-256 key. It binds the place to the holder of the private key, who must sign each claim.'}
    Challenge: {type: string, description: 'The text that the owner of a bound place must sign. It is valid for a minute.'}
    Signature: {type: string, description: 'The signature of `ticketrush/claim/v1`, or `ticketrush/offer/v1` in an offer, followed by a line feed and the challenge.'}
    ReturnPath: {type: string, description: The path of the site to which the visitor returns.}
    Work: {type: string, description: The solution of the proof of work in `settle.work`.}
    CaptchaToken: {type: string, description: The token from the widget in `settle.captcha`.}

    JoinRequest:
      type: object
      additionalProperties: false
      properties:
        nonce: {$ref: '#/components/schemas/Nonce'}
        key: {$ref: '#/components/schemas/Key'}
        code: {type: string, description: 'An access code, which skips the queue.'}
        anew: {type: boolean, description: Ignore the current place.}
        work: {$ref: '#/components/schemas/Work'}
        captcha: {$ref: '#/components/schemas/CaptchaToken'}
        return: {$ref: '#/components/schemas/ReturnPath'}
    ClaimRequest:
      type: object
      additionalProperties: false
      properties:
        key: {$ref: '#/components/schemas/Key'}
        challenge: {$ref: '#/components/schemas/Challenge'}
        signature: {$ref: '#/components/schemas/Signature'}
        work: {$ref: '#/components/schemas/Work'}
        captcha: {$ref: '#/components/schemas/CaptchaToken'}
        return: {$ref: '#/components/schemas/ReturnPath'}
    RenewRequest:
      type: object
      additionalProperties: false
      properties:
        more_time: {type: boolean, description: 'Add 15 minutes to the turn, which is allowed once.'}
    OfferRequest:
      type: object
      additionalProperties: false
      properties:
        code: {type: string, description: An earlier handover code whose status to check.}
        key: {$ref: '#/components/schemas/Key'}
        challenge: {$ref: '#/components/schemas/Challenge'}
        signature: {$ref: '#/components/schemas/Signature'}
        return: {$ref: '#/components/schemas/ReturnPath'}
    HandoverRequest:
      type: object
      additionalProperties: false
      required: [code]
      properties:
        code: {type: string, description: A handover code or an access code.}
        nonce: {$ref: '#/components/schemas/Nonce'}
        key: {$ref: '#/components/schemas/Key'}
        return: {$ref: '#/components/schemas/ReturnPath'}
    VerifyRequest:
      type: object
      additionalProperties: false
      properties:
        pass: {type: string}

    Place:
      type: object
      additionalProperties: false
      required: [tid, rank, class, bound, state, position, wait_s, next_poll_ms, settled]
      properties:
        tid: {$ref: '#/components/schemas/VisitorID'}
        rank: {$ref: '#/components/schemas/Rank'}
        class: {$ref: '#/components/schemas/Class'}
        place: {type: string, description: The signed place. It is absent if the request had only a pass.}
        in_draw: {type: boolean, description: The place is registered for the draw.}
        bound: {type: boolean, description: The place is bound to a key.}
        state: {$ref: '#/components/schemas/VisitorState'}
        position: {type: integer, description: The estimated position in the queue.}
        wait_s: {type: integer, description: The estimated wait.}
        next_poll_ms: {type: integer}
        settled: {type: boolean, description: The place has passed the bot filter.}
        settle: {$ref: '#/components/schemas/Settle'}
        slow: {type: boolean, description: The place is in the slow lane.}
        reference: {type: string, description: A reference for support if the bot filter delays the visitor.}
        frontier: {type: object, description: 'With Wr-Include: the frontier document without `histogram`, `backlog` and `signature`.', additionalProperties: true}
    Waiting:
      type: object
      additionalProperties: false
      required: [rank, state, position, wait_s, next_poll_ms, settled]
      properties:
        rank: {$ref: '#/components/schemas/Rank'}
        state: {$ref: '#/components/schemas/VisitorState'}
        position: {type: integer}
        wait_s: {type: integer}
        next_poll_ms: {type: integer}
        challenge: {$ref: '#/components/schemas/Challenge'}
        settled: {type: boolean}
        settle: {$ref: '#/components/schemas/Settle'}
        turn_over: {type: boolean, description: 'The turn has ended, and the place has moved to the end of the queue.'}
    Settle:
      type: object
      description: The ways in which a place can pass the bot filter.
      additionalProperties: false
      properties:
        wait_s: {type: integer, description: The time after which the place passes without a solution.}
        delay_s: {type: integer, description: The part of wait_s that a solution does not shorten.}
        work: {type: object, description: An ALTCHA proof-of-work challenge., additionalProperties: true}
        captcha:
          type: object
          additionalProperties: false
          required: [provider, script, site_key]
          properties:
            provider: {type: string}
            script: {type: string, description: The URL of the widget's script.}
            site_key: {type: string}
        sign_in: {type: string, description: The place needs an account. This is the URL of the sign-in page.}
        too_new: {type: boolean, description: The visitor's account was created too recently.}
        misses_draw: {type: boolean, description: The lobby closes before wait_s has elapsed.}
        lobby_s: {type: integer, description: The time until the lobby closes.}
    Pass:
      type: object
      additionalProperties: false
      required: [state, pass, expires_at, expires_in_s, renewal, return]
      properties:
        state: {type: string, enum: [admitted]}
        pass: {type: string, description: The signed pass.}
        expires_at: {$ref: '#/components/schemas/Time'}
        expires_in_s: {type: integer}
        renewal: {type: integer, description: The number of renewals.}
        turn_s: {type: integer, description: The time until the turn ends. It is present only while others wait.}
        return: {$ref: '#/components/schemas/ReturnPath'}
    Offer:
      type: object
      additionalProperties: false
      required: [code, expires_in_s]
      properties:
        code: {type: string}
        expires_in_s: {type: integer}
        link: {type: string, description: Opens the waiting page with the code filled in.}
        qr: {type: string, description: The link as a QR code in a PNG data URL.}
    VerifiedPass:
      type: object
      additionalProperties: false
      required: [valid, room, tid, class, risk, provisional, expires_at, expires_in_s]
      properties:
        valid: {type: boolean}
        room: {type: string}
        tid: {$ref: '#/components/schemas/VisitorID'}
        class: {$ref: '#/components/schemas/Class'}
        risk: {type: integer, description: 'The number of the `suspect` rule that matched, or 0.'}
        provisional: {type: boolean, description: 'The pass comes from a direct admission, and its client has not presented it yet.'}
        expires_at: {$ref: '#/components/schemas/Time'}
        expires_in_s: {type: integer}
    Health:
      type: object
      additionalProperties: false
      required: [healthy, mode, owner_reachable, accepts_passes]
      properties:
        healthy: {type: boolean}
        mode: {type: string, enum: [enforce, shadow, passthrough]}
        owner_reachable: {type: boolean}
        accepts_passes: {type: boolean}

    Frontier:
      type: object
      additionalProperties: false
      required: [room, edition, state, opens_at, frontier, speed, rate, show_rate, inside, max_active, waiting, joined, granted, lobby, histogram, poll, stock, now, as_of_ms, signature]
      properties:
        room: {type: string}
        edition: {type: integer, description: The generation of the queue. A reset increments it.}
        state: {type: string, enum: [announced, lobby, drawing, open, paused, ended]}
        lobby_at: {$ref: '#/components/schemas/Time'}
        opens_at: {type: [string, 'null'], format: date-time}
        ends_at: {$ref: '#/components/schemas/Time'}
        next_at: {$ref: '#/components/schemas/Time', description: The next opening of a recurring room.}
        passthrough: {type: boolean, description: The queue is bypassed.}
        frontier:
          type: object
          description: The rank up to which visitors may claim in each lane.
          additionalProperties: false
          required: [main, slow]
          properties: {main: {$ref: '#/components/schemas/Rank'}, slow: {$ref: '#/components/schemas/Rank'}}
        speed: {type: array, description: 'Places per second in the main and the slow lane; 0 if unknown.', items: {type: number}}
        rate: {type: number, description: Admissions per second.}
        show_rate: {type: number, description: The share of called visitors who claim.}
        inside: {type: integer, description: The number of admitted visitors.}
        max_active: {type: integer}
        waiting: {type: integer, description: 'Places behind the frontiers, including abandoned ones.'}
        joined: {type: integer}
        granted: {type: integer}
        turns_ended: {type: integer}
        lobby: {type: integer, description: 'Places reported for the draw, including duplicates.'}
        commitment: {type: string, description: The SHA-256 hash of the draw's secret.}
        draw: {$ref: '#/components/schemas/Draw'}
        histogram: {$ref: '#/components/schemas/Histogram'}
        backlog: {$ref: '#/components/schemas/Histogram'}
        waits:
          type: array
          description: 'For each lane, pairs of a position and its estimated wait in seconds.'
          items: {type: [array, 'null'], items: {type: array, items: {type: number}}}
        tickets_per_place: {type: number}
        poll:
          type: array
          description: Pairs of a wait in seconds and the poll interval in milliseconds below that wait. The last wait is null.
          items: {type: array, items: {type: [integer, 'null']}}
        stock:
          type: object
          additionalProperties: false
          required: [left]
          properties:
            left: {type: [integer, 'null'], description: Null if unknown.}
            held: {type: integer}
            sold_out: {type: boolean}
        now: {$ref: '#/components/schemas/Time'}
        as_of_ms: {type: integer, format: int64, description: The same time in Unix milliseconds.}
        signature: {type: string}
    Histogram:
      type: array
      description: Pairs of a rank and the number of places up to that rank.
      items: {type: array, items: {type: [string, integer]}}
    Draw:
      type: object
      additionalProperties: false
      properties:
        sealed:
          type: object
          description: Present once the lobby has closed.
          additionalProperties: false
          required: [root, count]
          properties:
            root: {type: string, description: The Merkle tree hash of the sorted visitor IDs.}
            count: {type: integer}
            beacon: {type: string}
            round: {type: integer}
        drawn:
          type: object
          description: Present once the ranks are drawn.
          additionalProperties: false
          required: [seed, secret, beacon]
          properties:
            seed: {type: string}
            secret: {type: string}
            beacon: {$ref: '#/components/schemas/Beacon'}
    Beacon:
      type: object
      description: The public randomness of the draw.
      additionalProperties: false
      required: [source, round, value]
      properties:
        source: {type: string}
        round: {type: integer}
        value: {type: string}
        signature: {type: string}
    Receipt:
      type: object
      additionalProperties: false
      required: [format, room, edition, rule, commitment, secret, root, n, beacon, tid, index, path, rank, ordinal]
      properties:
        format: {type: string}
        room: {type: string}
        edition: {type: integer}
        rule: {type: string}
        commitment: {type: string}
        secret: {type: string}
        root: {type: string}
        n: {type: integer, description: The number of places in the draw.}
        beacon: {$ref: '#/components/schemas/Beacon'}
        tid: {$ref: '#/components/schemas/VisitorID'}
        index: {type: integer, description: The zero-based index in the sorted list of visitor IDs.}
        path: {type: array, description: 'The Merkle inclusion proof, from the leaf upward.', items: {type: string}}
        rank: {$ref: '#/components/schemas/Rank'}
        ordinal: {type: integer, description: The place's number from 1 to n.}
    Stock:
      type: object
      additionalProperties: false
      required: [left]
      properties:
        left: {type: [integer, 'null'], description: Null if unknown.}
        held: {type: integer}
        categories: {type: array, items: {$ref: '#/components/schemas/Remainder'}}
        sections: {type: array, items: {$ref: '#/components/schemas/Remainder'}}
        held_by_category: {type: object, additionalProperties: {type: integer}}
        held_by_section: {type: object, additionalProperties: {type: integer}}
    Remainder:
      type: object
      additionalProperties: false
      required: [name, left]
      properties:
        name: {type: string}
        left: {type: integer}

    Problem:
      type: object
      additionalProperties: false
      required: [type, title, status]
      properties:
        type: {type: string, pattern: '^/problems/[a-z-]+$'}
        title: {type: string}
        status: {type: integer}
        detail: {type: string}
        join: {type: string, description: The path of the room's join endpoint.}
        rank: {$ref: '#/components/schemas/Rank'}
        position: {type: integer}
        wait_s: {type: integer}
        next_poll_ms: {type: integer}
        challenge: {$ref: '#/components/schemas/Challenge'}
