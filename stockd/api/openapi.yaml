openapi: 3.1.0
info:
  title: ticketrush
  version: "1"
  summary: Holds, orders, payments and tickets for high-demand sales.
  description: |
    JSON over HTTP. Bodies are at most 64 KB (charts: 32 MB), and unknown fields are rejected. Times are RFC 3339 in UTC. For countdowns, `…_in_s` gives the same time in
    seconds from now, so that clients do not depend on their clocks. Amounts are integers in the currency's minor unit.

    **Errors** are problem documents (RFC 9457); every `type` is in the schema `Problem`, with its fields.

    **Warnings.** Any response may have `X-Stockd-Warning` headers, for humans. They report a probable mistake, such as a query parameter that the operation does not have and ignores.

    **Writes** need `Idempotency-Key`. The same key with the same payload gives the same outcome, with `Idempotency-Replayed: true`; with another payload it is rejected
    (422, key-reused). Keys are scoped per visitor, API key, API key with visitor, hold or order, and are kept for at least 24 hours.

    **Authentication.** A hold needs the pass of the event's waiting room, when it has one. From then on the hold and its order are authorised by their own tokens, which are returned
    in responses and as HttpOnly cookies, so that a buyer can finish paying after the pass has expired. Organisers and operators use API keys; they bypass the room.
    A hold with an API key and a pass in `X-Wr-Pass` acts for that visitor: the pass is verified, and the visitor's limits and the waitlist apply. `warnings` name each limit that a hold with a key could not be counted against.

    **Limits** count tickets that are held, being paid and bought, across all sales channels: per visitor (`tid`), per account of the organiser's site, and per
    document in sales by name. The site identifies the account with `X-Account-Token`, a JWT that it signs, or `buyer.account` with its API key. Without one the account's limit
    counts per visitor, unless the operator requires a token (401, account-token). A token is always required if the event has no waiting room to identify visitors.

    **Retries.** 429 and 503 carry `Retry-After`. 409 key-in-flight, 503 segment-moving and 503 limit-busy also carry `X-Stockd-Retry-After-Ms`: retry the request with the same key.
    503 ledger-halted means that the ledger has lost commits. Until the operator ends the halt, nothing is held, ordered, paid, refunded, transferred or invoiced. Reads, check-ins and webhooks work.
  license: {name: Proprietary, url: about:blank}
servers:
  - url: /
tags:
  - {name: catalog, description: Charts and events.}
  - {name: availability, description: Free seats and units.}
  - {name: holds, description: Reservations with a deadline.}
  - {name: orders, description: 'From a hold to tickets: pending_payment, paying, paid, issued.'}
  - {name: feed, description: 'Changes to holds, orders, refunds and stock, in order.'}
  - {name: tickets, description: "Issued tickets: names, transfers and printing."}
  - {name: gates, description: 'Checking tickets at the door. API keys with the scope gate.'}
  - {name: operation, description: Health checks and administration.}
security: []

paths:
  /v1/charts:
    post:
      operationId: importChart
      tags: [catalog]
      summary: Import a seating chart.
      description: |
        Accepts the native format (`"format": "ticketrush-chart/1"`), a pretix seating plan, or a seat list as CSV or xlsx, and detects the format from the
        content. A seat list has one seat per line, with the columns section, row, seat, category, x, y and flags, or the capacity of a standing area. Without
        x and y, the rows are laid out facing the stage. Seats closer to the stage rank better. Charts are immutable and identified by their digest, so
        importing the same chart again is a replay. The limits are 32 MB and 500,000 seats.
      security: [{apiKey: [organiser]}]
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
        - {name: format, in: query, description: The format of the body., schema: {type: string, enum: [auto, ticketrush, pretix, csv], default: auto}}
        - $ref: '#/components/parameters/KeylessDryRun'
        - {name: preview, in: query, description: Include the parsed chart in the response., schema: {type: boolean}}
        - {name: stage, in: query, description: "The position of the stage: top, bottom, left, right, or a point such as 350,20.", schema: {type: string, maxLength: 40}}
        - {name: name, in: query, description: "The chart's name, for formats that carry none.", schema: {type: string, maxLength: 200}}
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object}
            example: {format: ticketrush-chart/1, name: Little theatre}
          text/csv:
            schema: {type: string}
            example: "section,row,seat,category,x,y,flags\nN,1,1,A,0,0,\n"
          application/vnd.openxmlformats-officedocument.spreadsheetml.sheet:
            schema: {type: string, format: binary}
      responses:
        '201':
          description: Imported.
          headers: {Location: {$ref: '#/components/headers/Location'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Chart'}}}
        '200':
          description: The same chart was imported before, or a dry run.
          headers: {Idempotency-Replayed: {$ref: '#/components/headers/IdempotencyReplayed'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Chart'}}}
        '422': {$ref: '#/components/responses/Unprocessable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events:
    get:
      operationId: listEvents
      tags: [catalog]
      summary: List the public events or, with an API key, all events that the key can access.
      description: Sorted by start time. An event is public if it is on sale, paused, or announced with an opening time.
      parameters:
        - {name: after, in: query, description: The value of `next` in the previous response., schema: {type: string}}
      responses:
        '200':
          description: Up to 100 events.
          headers: {Cache-Control: {$ref: '#/components/headers/CacheControl'}}
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [events]
                properties:
                  events: {type: array, items: {$ref: '#/components/schemas/Event'}}
                  next: {type: string, description: Absent on the last page.}
        default: {$ref: '#/components/responses/Refused'}
    post:
      operationId: createEvent
      tags: [catalog]
      summary: Create an event.
      description: An event that is created with an organiser's API key belongs to that organiser.
      security: [{apiKey: [organiser]}]
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}, {$ref: '#/components/parameters/KeylessDryRun'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/NewEvent'}}}
      responses:
        '201':
          description: Created.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, Location: {$ref: '#/components/headers/Location'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Event'}}}
        '200':
          description: The same event was created before, or a dry run.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, Idempotency-Replayed: {$ref: '#/components/headers/IdempotencyReplayed'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Event'}}}
        '409': {$ref: '#/components/responses/Conflict'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}:
    parameters: [{$ref: '#/components/parameters/EventPath'}]
    get:
      operationId: getEvent
      tags: [catalog]
      summary: Get an event.
      description: Includes only the ticket types and prices that the caller may see.
      parameters: [{$ref: '#/components/parameters/IfNoneMatch'}, {$ref: '#/components/parameters/SaleCode'}, {$ref: '#/components/parameters/Preview'}]
      responses:
        '200':
          description: The event. A draft with an opening time is shown too, so that a countdown can be drawn; any other needs an API key, or the token of one of its orders or tickets.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, Cache-Control: {$ref: '#/components/headers/CacheControl'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Event'}}}
        '304': {$ref: '#/components/responses/NotModified'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Refused'}
    patch:
      operationId: changeEvent
      tags: [catalog]
      summary: Open, pause or close an event, or change its texts, image, times, prices, ticket types and limits.
      description: |
        Omitted fields are unchanged. If sales end with the event, a new `ends_at` also moves `sales_until`. The state `closed` rejects new holds, but
        existing ones can complete. `If-Match` must have the event's ETag: without it the response is 428, and with an outdated one 412 stale-version, whose
        `changes` lists the intervening changes. New terms apply only to new holds; existing holds, orders and tickets keep their prices and refund rights.
      security: [{apiKey: [organiser]}]
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
        - {name: If-Match, in: header, description: "Required. Without it, the response is 428 precondition-required.", schema: {type: string}, example: '"3"'}
        - {name: dry_run, in: query, description: Validate the request without applying it., schema: {type: boolean}}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/EventChange'}}}
      responses:
        '200':
          description: Changed, or a replay.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, Idempotency-Replayed: {$ref: '#/components/headers/IdempotencyReplayed'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Event'}}}
        '404': {$ref: '#/components/responses/NotFound'}
        '412': {$ref: '#/components/responses/StaleVersion'}
        '428': {$ref: '#/components/responses/PreconditionRequired'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/picture:
    parameters: [{$ref: '#/components/parameters/EventPath'}]
    get:
      operationId: getPicture
      tags: [catalog]
      summary: Get an event's image.
      parameters:
        - {name: v, in: query, description: The value in the event's `picture` URL. It makes the response cacheable., schema: {type: string}}
        - $ref: '#/components/parameters/Preview'
      responses:
        '200':
          description: The image.
          headers: {Cache-Control: {$ref: '#/components/headers/CacheControl'}}
          content:
            image/jpeg: {schema: {type: string, format: binary}}
            image/png: {schema: {type: string, format: binary}}
            image/webp: {schema: {type: string, format: binary}}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/seller:
    parameters: [{$ref: '#/components/parameters/EventPath'}]
    get:
      operationId: getSeller
      tags: [catalog]
      summary: Get an event's seller, legal pages and branding.
      parameters:
        - {name: version, in: query, description: 'A version of the profile, instead of the current one. It makes the response cacheable.', schema: {type: integer, minimum: 1}}
        - {name: preview, in: query, description: The token of a draft's preview., schema: {type: string}}
      responses:
        '200':
          description: The seller. Its version is 0 if the organiser has no profile.
          headers: {Cache-Control: {$ref: '#/components/headers/CacheControl'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Seller'}}}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/seller/logo:
    parameters: [{$ref: '#/components/parameters/EventPath'}]
    get:
      operationId: getSellerLogo
      tags: [catalog]
      summary: Get the logo of an event's seller.
      parameters:
        - {name: version, in: query, description: 'A version of the profile, instead of the current one. It makes the response cacheable.', schema: {type: integer, minimum: 1}}
        - {name: preview, in: query, description: The token of a draft's preview., schema: {type: string}}
      responses:
        '200':
          description: The logo, of at most 720 × 240 pixels.
          headers: {Cache-Control: {$ref: '#/components/headers/CacheControl'}}
          content:
            image/png: {schema: {type: string, format: binary}}
            image/jpeg: {schema: {type: string, format: binary}}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/seller/pages/{page}:
    parameters:
      - $ref: '#/components/parameters/EventPath'
      - {name: page, in: path, required: true, schema: {type: string, enum: [terms, privacy, imprint]}}
    get:
      operationId: getSellerPage
      tags: [catalog]
      summary: Get the text of a seller's terms, privacy notice or imprint.
      parameters:
        - {name: version, in: query, description: 'A version of the profile, instead of the current one. It makes the response cacheable.', schema: {type: integer, minimum: 1}}
        - {name: preview, in: query, description: The token of a draft's preview., schema: {type: string}}
      responses:
        '200':
          description: The text. Blank lines separate its paragraphs.
          headers: {Cache-Control: {$ref: '#/components/headers/CacheControl'}}
          content: {text/plain: {schema: {type: string}}}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/sellers/{organiser}:
    parameters:
      - {name: organiser, in: path, required: true, description: 'An organiser, or `house` for events without one.', schema: {type: string}}
    get:
      operationId: getSellerProfile
      tags: [catalog]
      summary: Get an organiser's seller profile.
      security: [{apiKey: [organiser]}]
      responses:
        '200':
          description: The current version; 0 if there is none.
          headers: {ETag: {$ref: '#/components/headers/ETag'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/SellerProfile'}}}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Refused'}
    put:
      operationId: setSellerProfile
      tags: [catalog]
      summary: Replace an organiser's seller profile with a new version.
      description: Omitted fields are cleared. A request that changes nothing adds no version, so a retry needs no Idempotency-Key.
      security: [{apiKey: [organiser]}]
      parameters:
        - {name: If-Match, in: header, description: 'The ETag of the current version, or "0" if there is none. Required, except in a dry run.', schema: {type: string}, example: '"3"'}
        - {name: dry_run, in: query, description: Validate the request without applying it., schema: {type: boolean}}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/SellerProfile'}}}
      responses:
        '200':
          description: The profile as it is stored, with normalized texts and the reduced logo.
          headers: {ETag: {$ref: '#/components/headers/ETag'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/SellerProfile'}}}
        '412': {$ref: '#/components/responses/StaleVersion'}
        '428': {$ref: '#/components/responses/PreconditionRequired'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/previews:
    parameters: [{$ref: '#/components/parameters/EventPath'}]
    post:
      operationId: createPreview
      tags: [catalog]
      summary: Create a link that shows the event's page in the included shop, even for a draft.
      description: The link expires after a day, or with the API key. It cannot hold or buy tickets.
      security: [{apiKey: [organiser]}]
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        content:
          application/json:
            schema: {type: object, additionalProperties: false}
            example: {}
      responses:
        '201':
          description: The link.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [path, expires_at]
                properties:
                  path: {type: string, description: Append it to the `shop_url` of /v1/me.}
                  expires_at: {type: string, format: date-time}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/codes:
    parameters: [{$ref: '#/components/parameters/EventPath'}]
    post:
      operationId: createCodes
      tags: [catalog]
      summary: Create a batch of sale codes.
      description: The batch is created atomically. A dry run omits the random codes.
      security: [{apiKey: [organiser]}]
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
        - {name: dry_run, in: query, description: Validate the request without applying it., schema: {type: boolean}}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/NewCodes'}}}
      responses:
        '201':
          description: The batch with its codes.
          content: {application/json: {schema: {$ref: '#/components/schemas/CodeBatch'}}}
        '200':
          description: A replay.
          headers: {Idempotency-Replayed: {$ref: '#/components/headers/IdempotencyReplayed'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/CodeBatch'}}}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        default: {$ref: '#/components/responses/Refused'}
    get:
      operationId: listCodeBatches
      tags: [catalog]
      summary: List the batches of sale codes and their usage.
      security: [{apiKey: [organiser]}]
      responses:
        '200':
          description: All batches, the oldest first, without their codes.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [batches]
                properties: {batches: {type: array, items: {$ref: '#/components/schemas/CodeBatch'}}}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/codes/{batch}:
    parameters:
      - $ref: '#/components/parameters/EventPath'
      - {name: batch, in: path, required: true, description: The name of the batch., schema: {type: string}}
    get:
      operationId: getCodes
      tags: [catalog]
      summary: List the codes of a batch, as JSON or a table.
      security: [{apiKey: [organiser]}]
      parameters:
        - {name: format, in: query, description: 'Tables have the columns code, uses, used, revoked_at.', schema: {type: string, enum: [json, csv, xlsx], default: json}}
        - $ref: '#/components/parameters/SheetLocale'
      responses:
        '200':
          description: The batch with its codes.
          content:
            application/json: {schema: {$ref: '#/components/schemas/CodeBatch'}}
            text/csv: {schema: {type: string}}
            application/vnd.openxmlformats-officedocument.spreadsheetml.sheet: {schema: {type: string, format: binary}}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: revokeCodes
      tags: [catalog]
      summary: Revoke a batch, or one of its codes.
      description: Takes effect immediately on all nodes. Existing holds, orders and tickets are unaffected.
      security: [{apiKey: [organiser]}]
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
        - {name: code, in: query, description: Only this code., schema: {type: string}}
        - {name: reason, in: query, description: For the audit log., schema: {type: string, maxLength: 500}}
        - {name: dry_run, in: query, description: Validate the request without applying it., schema: {type: boolean}}
      responses:
        '200':
          description: How many codes this request revoked.
          content:
            application/json:
              schema: {type: object, additionalProperties: false, required: [revoked], properties: {revoked: {type: integer}}}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/code:
    parameters: [{$ref: '#/components/parameters/EventPath'}]
    get:
      operationId: getCode
      tags: [catalog]
      summary: Get the terms of a buyer's sale code.
      parameters: [{$ref: '#/components/parameters/SaleCode'}]
      responses:
        '200':
          description: The code is valid.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [terms, currency]
                properties:
                  terms: {$ref: '#/components/schemas/CodeTerms'}
                  currency: {$ref: '#/components/schemas/Currency'}
                  left: {type: integer, description: The number of tickets for which it is still valid. Absent if unlimited.}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/code/place:
    parameters: [{$ref: '#/components/parameters/EventPath'}]
    post:
      operationId: getCodePlace
      tags: [catalog]
      summary: Exchange a sale code for an access code that skips the queue.
      description: Join the waiting room with the returned code. A sale code has one access code per edition of the room.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}, {$ref: '#/components/parameters/SaleCode'}]
      responses:
        '200':
          description: The access code.
          content:
            application/json:
              schema: {type: object, additionalProperties: false, required: [room, access_code], properties: {room: {type: string}, access_code: {type: string}}}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/cancellation:
    parameters: [{$ref: '#/components/parameters/EventPath'}]
    post:
      operationId: cancelEvent
      tags: [catalog]
      summary: Cancel an event and refund all orders.
      description: |
        Closes the event permanently and refunds payments in progress. The nodes refund all paid orders in batches, and resume after a failover; GET reports
        the progress. An order's tickets become void as soon as its refund is decided.
      security: [{apiKey: [organiser]}]
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}, {$ref: '#/components/parameters/KeylessDryRun'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/NewCancellation'}}}
      responses:
        '202':
          description: Cancelled. The refunds begin.
          content: {application/json: {schema: {$ref: '#/components/schemas/Cancellation'}}}
        '200':
          description: It was cancelled before.
          headers: {Idempotency-Replayed: {$ref: '#/components/headers/IdempotencyReplayed'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Cancellation'}}}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        default: {$ref: '#/components/responses/Refused'}
    get:
      operationId: getCancellation
      tags: [catalog]
      summary: Get the progress of a cancelled event's refunds.
      security: [{apiKey: [organiser]}]
      responses:
        '200':
          description: The progress of the refunds.
          content: {application/json: {schema: {$ref: '#/components/schemas/Cancellation'}}}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/postponement:
    parameters: [{$ref: '#/components/parameters/EventPath'}]
    post:
      operationId: postponeEvent
      tags: [catalog]
      summary: Postpone an event.
      description: |
        Tickets stay valid, with their codes; gates learn the new time. The new times are validated as in a change of
        the event, with the same warnings. Existing buyers keep a later `refunds_until`, up to the event's end.
      security: [{apiKey: [organiser]}]
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}, {$ref: '#/components/parameters/KeylessDryRun'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Postponement'}}}
      responses:
        '200':
          description: Postponed, or a replay.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, Idempotency-Replayed: {$ref: '#/components/headers/IdempotencyReplayed'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Event'}}}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/till:
    get:
      operationId: getTill
      tags: [operation]
      summary: Get the box office's takings and refunds for a business day.
      description: A key with only the role box_office sees its own person's till. An organiser's key sees that organiser's events.
      security: [{apiKey: [box_office]}, {apiKey: [finance]}]
      parameters:
        - {name: day, in: query, description: 'The business day. Default: today.', schema: {type: string, format: date}}
        - {name: person, in: query, description: 'Only this person, as their API keys name them.', schema: {type: string}}
        - {name: event, in: query, description: 'Only this event, by slug or id.', schema: {type: string}}
        - {name: by, in: query, description: 'A row for each person, method and currency, or for each sale and refund. With balance or deposit, a file has the balances or entries of `bank`.', schema: {type: string, enum: [person, order, balance, deposit], default: person}}
        - $ref: '#/components/parameters/SheetFormat'
        - $ref: '#/components/parameters/SheetLocale'
      responses:
        '200':
          description: The till report.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Till'}}
            text/csv: {schema: {type: string}}
            application/vnd.openxmlformats-officedocument.spreadsheetml.sheet: {schema: {type: string, format: binary}}
        default: {$ref: '#/components/responses/Refused'}

  /v1/till/invoices:
    get:
      operationId: listOpenInvoices
      tags: [operation]
      summary: List the box office's sales on invoice that are not settled.
      description: Oldest first. An organiser's key sees that organiser's events.
      security: [{apiKey: [organiser]}, {apiKey: [finance]}]
      parameters:
        - $ref: '#/components/parameters/SheetFormat'
        - $ref: '#/components/parameters/SheetLocale'
      responses:
        '200':
          description: The open invoices.
          content:
            application/json: {schema: {$ref: '#/components/schemas/OpenInvoices'}}
            text/csv: {schema: {type: string}}
            application/vnd.openxmlformats-officedocument.spreadsheetml.sheet: {schema: {type: string, format: binary}}
        default: {$ref: '#/components/responses/Refused'}

  /v1/till/deposits:
    post:
      operationId: recordDeposit
      tags: [operation]
      summary: Record that box office takings have reached the bank.
      description: |
        The key must not be limited to an organiser. A request with the same reference is a retry, or gets 409 `reference-taken` if it differs. An amount
        above the takings that are not yet deposited gets 409 `till-entry-rejected`.
      security: [{apiKey: [ops]}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [method, amount, currency, reference]
              properties:
                method: {type: string, enum: [cash, card], description: 'A cash deposit, or a payout of the card terminal.'}
                amount: {type: integer, format: int64, minimum: 1, description: In minor units.}
                currency: {type: string}
                reference: {type: string, minLength: 1, maxLength: 200, description: The number of the paying-in slip or payout.}
              example: {method: cash, amount: 125000, currency: EUR, reference: slip 0412}
      responses:
        '201':
          description: Recorded.
          content: {application/json: {schema: {$ref: '#/components/schemas/TillEntry'}}}
        '200':
          description: Already recorded.
          headers: {Idempotency-Replayed: {$ref: '#/components/headers/IdempotencyReplayed'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/TillEntry'}}}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/Conflict'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/orders/{id}/invoice-payments:
    parameters: [{$ref: '#/components/parameters/OrderPath'}]
    post:
      operationId: recordInvoicePayment
      tags: [operation]
      summary: Record a payment of a box office sale on invoice.
      description: |
        The key must not be limited to an organiser. A request with the same order and reference is a retry, or gets 409 `reference-taken` if it differs. An
        amount above what is owed gets 409 `till-entry-rejected`.
      security: [{apiKey: [ops]}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [amount, currency, reference]
              properties:
                amount: {type: integer, format: int64, description: 'In minor units. Negative for a repayment of what the buyer has overpaid since a refund.'}
                currency: {type: string, description: That of the order.}
                reference: {type: string, minLength: 1, maxLength: 200, description: The reference of the bank transfer.}
              example: {amount: 5000, currency: EUR, reference: SEPA 2027-0413}
      responses:
        '201':
          description: Recorded.
          content: {application/json: {schema: {$ref: '#/components/schemas/TillEntry'}}}
        '200':
          description: Already recorded.
          headers: {Idempotency-Replayed: {$ref: '#/components/headers/IdempotencyReplayed'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/TillEntry'}}}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/till/entries/{entry}/reversal:
    parameters:
      - {name: entry, in: path, required: true, description: The `id` of a deposit or invoice payment., schema: {type: string}}
    post:
      operationId: reverseTillEntry
      tags: [operation]
      summary: Cancel a mistaken deposit or invoice payment.
      description: The response is a new entry with the opposite amount. The key must not be limited to an organiser.
      security: [{apiKey: [ops]}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [reason]
              properties:
                reason: {type: string, minLength: 1, maxLength: 200, description: For the audit log.}
              example: {reason: wrong amount}
      responses:
        '201':
          description: Recorded.
          content: {application/json: {schema: {$ref: '#/components/schemas/TillEntry'}}}
        '200':
          description: Already recorded.
          headers: {Idempotency-Replayed: {$ref: '#/components/headers/IdempotencyReplayed'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/TillEntry'}}}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/buyers:
    parameters: [{$ref: '#/components/parameters/EventPath'}]
    get:
      operationId: listBuyers
      tags: [operation]
      summary: List an event's paid orders with their buyers, newest first.
      description: Includes guests, and orders that were refunded or disputed later. An erased contact is empty. The audit log records `buyers.read`.
      security: [{apiKey: [support]}]
      parameters:
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 500, default: 50}}
        - {name: starting_after, in: query, description: The `next_cursor` of the previous page., schema: {type: string}}
      responses:
        '200':
          description: One page.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [orders, has_more]
                properties:
                  has_more: {type: boolean}
                  next_cursor: {type: string}
                  orders:
                    type: array
                    items:
                      type: object
                      additionalProperties: false
                      required: [id, number, created_at, buyer, state, tickets, checked_in, total, refunded, currency]
                      properties:
                        id: {$ref: '#/components/schemas/OrderID'}
                        number: {type: string}
                        created_at: {type: string, format: date-time}
                        buyer:
                          type: object
                          additionalProperties: false
                          properties:
                            name: {type: string}
                            email: {type: string}
                            language: {type: string}
                            unreadable: {type: boolean, description: The key that encrypted the contact is no longer configured.}
                        state: {type: string, enum: [paid, issued, refunding, refunded, disputed]}
                        tickets: {type: integer, description: The lines that are not refunded.}
                        checked_in: {type: integer, description: How many of those are checked in.}
                        total: {$ref: '#/components/schemas/Amount'}
                        refunded: {description: The price of the lines that were refunded or charged back., $ref: '#/components/schemas/Amount'}
                        currency: {type: string}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/buyers/totals:
    parameters: [{$ref: '#/components/parameters/EventPath'}]
    get:
      operationId: getBuyerTotals
      tags: [operation]
      summary: Count an event's paid orders and their value, without what was refunded.
      security: [{apiKey: [support]}]
      responses:
        '200':
          description: The totals, which are also what a cancellation would refund.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [orders, tickets, amount, currency, cancelled_orders, cancelled_amount]
                properties:
                  orders: {type: integer}
                  tickets: {type: integer}
                  amount: {$ref: '#/components/schemas/Amount'}
                  currency: {type: string}
                  cancelled_orders: {type: integer, description: The orders that the event's cancellation has refunded so far.}
                  cancelled_amount: {$ref: '#/components/schemas/Amount'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/buyers/export:
    parameters: [{$ref: '#/components/parameters/EventPath'}]
    get:
      operationId: exportBuyers
      tags: [operation]
      summary: Download all buyers of an event as a spreadsheet.
      description: |
        The rows are those of listBuyers, with times in the event's time zone and amounts in major units. Cells are never formulas. A node runs two exports at
        once, and responds to further ones with 429. The audit log records `buyers.export`.
      security: [{apiKey: [support]}]
      parameters:
        - {name: format, in: query, schema: {type: string, enum: [csv, xlsx], default: csv}}
        - $ref: '#/components/parameters/SheetLocale'
      responses:
        '200':
          description: The file. If the export fails after it has begun, the connection is aborted.
          content:
            text/csv: {schema: {type: string}}
            application/vnd.openxmlformats-officedocument.spreadsheetml.sheet: {schema: {type: string, format: binary}}
        default: {$ref: '#/components/responses/Refused'}

  /v1/orders/{id}/ticket-states:
    parameters: [{$ref: '#/components/parameters/OrderPath'}]
    get:
      operationId: getTicketStates
      tags: [operation]
      summary: See which tickets of an order are checked in or transferred, without their codes.
      security: [{apiKey: [support]}]
      responses:
        '200':
          description: One entry for each of the order's `lines`, in the same order. A line without a valid ticket has neither state.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [lines]
                properties:
                  lines:
                    type: array
                    items:
                      type: object
                      additionalProperties: false
                      required: [checked_in, transferred]
                      properties:
                        checked_in: {type: boolean}
                        transferred: {type: boolean}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/guests:
    parameters: [{$ref: '#/components/parameters/EventPath'}]
    get:
      operationId: listGuests
      tags: [operation]
      summary: Get the guest list, sorted by name.
      description: Cancelling a guest's order removes the guest from the list. A key with only the role gate always gets the view `door`.
      security: [{apiKey: [support]}, {apiKey: [gate]}]
      parameters:
        - {name: view, in: query, description: The view door omits e-mail addresses and links., schema: {type: string, enum: [all, door], default: all}}
        - {name: site, in: query, description: 'The address of the shop, as https://tickets.example.org. Without it links are paths.', schema: {type: string}}
        - $ref: '#/components/parameters/SheetFormat'
        - $ref: '#/components/parameters/SheetLocale'
      responses:
        '200':
          description: The guests.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Guests'}}
            text/csv: {schema: {type: string}}
            application/vnd.openxmlformats-officedocument.spreadsheetml.sheet: {schema: {type: string, format: binary}}
        default: {$ref: '#/components/responses/Refused'}
    post:
      operationId: inviteGuests
      tags: [operation]
      summary: Issue free tickets for a list of guests, atomically.
      description: |
        The columns are the fields of NewGuests; `first name` and `last name` may replace `name`. Each line becomes an order with a total of 0. A table is
        limited to 2 MB, 2,000 lines and 10,000 tickets. Errors point to `/line/N` of a table, or to `/guests/I` of JSON. The event need not be on sale. Lines
        whose status is declined, waiting, refunded or cancelled get no tickets. `warnings` lists every skipped line.
      security: [{apiKey: [box_office]}]
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
        - {name: allocation, in: query, description: "The allocation to take seats from. Default: public.", schema: {type: string}}
        - {name: type, in: query, description: "The ticket type of lines that name none. Default: the event's first.", schema: {type: string}}
        - {name: again, in: query, description: Also issue tickets to guests who are already on the list., schema: {type: boolean}}
        - {name: reason, in: query, description: For the audit log., schema: {type: string, maxLength: 500}}
        - {name: dry_run, in: query, description: Check the table against the free seats without applying it., schema: {type: boolean}}
        - {name: site, in: query, description: 'The address of the shop, as https://tickets.example.org. Without it links are paths.', schema: {type: string}}
      requestBody:
        required: true
        content:
          application/json: {schema: {$ref: '#/components/schemas/NewGuests'}}
          text/csv: {schema: {type: string}}
          application/vnd.openxmlformats-officedocument.spreadsheetml.sheet: {schema: {type: string, format: binary}}
      responses:
        '201':
          description: The new guests, in the order of the table.
          content: {application/json: {schema: {$ref: '#/components/schemas/Guests'}}}
        '200':
          description: A dry run or a replay.
          content: {application/json: {schema: {$ref: '#/components/schemas/Guests'}}}
        '409': {$ref: '#/components/responses/Conflict'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/report:
    parameters: [{$ref: '#/components/parameters/EventPath'}]
    get:
      operationId: reportEvent
      tags: [operation]
      summary: Get an event's sales report.
      description: The report is exact, because it queries the ledger, but that adds database load. For live counts, use the availability stream.
      security: [{apiKey: [finance]}, {apiKey: [organiser]}]
      parameters:
        - {name: by, in: query, description: "The grouping: seat state, price category, ticket type, allocation, hour of payment, section or segment.", schema: {type: string, enum: [status, category, type, allocation, hour, section, segment], default: status}}
        - $ref: '#/components/parameters/SheetFormat'
        - $ref: '#/components/parameters/SheetLocale'
      responses:
        '200':
          description: The report. Rows follow the event's order of their keys, and empty rows are omitted.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Report'}}
            text/csv: {schema: {type: string}}
            application/vnd.openxmlformats-officedocument.spreadsheetml.sheet: {schema: {type: string, format: binary}}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/changes:
    parameters:
      - $ref: '#/components/parameters/EventPath'
      - {name: after, in: query, description: The value of `next` in the previous response. Omit it for the first page., schema: {type: integer, format: int64, minimum: 0, default: 0}}
    get:
      operationId: listChanges
      tags: [operation]
      summary: Get an event's audit log.
      description: An append-only record of the actions of API keys on the event and its holds, orders and tickets, with the person responsible.
      security: [{apiKey: [organiser]}]
      responses:
        '200':
          description: A page of the log, oldest first.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [changes, next, more]
                properties:
                  changes: {type: array, items: {$ref: '#/components/schemas/Change'}}
                  next: {type: integer, format: int64}
                  more: {type: boolean, description: More entries are available; request them with next.}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/queue:
    parameters: [{$ref: '#/components/parameters/EventPath'}]
    get:
      operationId: getQueue
      tags: [catalog]
      summary: Get the live state of an event's waiting room.
      description: An event without a room gets 404.
      security: [{apiKey: [organiser]}]
      responses:
        '200':
          description: The queue.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [room, state, shared, waiting, inside, max_active, rate]
                properties:
                  room: {type: string, description: The room's name.}
                  state: {type: string, enum: [announced, lobby, drawing, open, paused, ended, passthrough, unavailable], description: '`unavailable` if no edge serves the room. The numbers are then 0.'}
                  shared: {type: boolean, description: 'Other events sell through the room, and the numbers include their visitors.'}
                  waiting: {type: integer, description: 'Places in the queue, including abandoned ones.'}
                  inside: {type: integer, description: Admitted visitors.}
                  max_active: {type: integer, description: The maximum number of admitted visitors.}
                  rate: {type: number, description: The maximum number of admissions per second.}
                  wait_s: {type: integer, description: The estimated wait of a visitor who joins now. Absent if it is unknown.}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/allocations:
    parameters: [{$ref: '#/components/parameters/EventPath'}]
    get:
      operationId: listAllocations
      tags: [catalog]
      summary: List an event's allocations and their counts.
      description: The counts are exact, because they come from the ledger. `public` is listed first. Seats and units without a price are not counted.
      security: [{apiKey: [box_office]}, {apiKey: [finance]}]
      parameters:
        - {name: seats, in: query, description: Include the seats., schema: {type: string, enum: ['0', '1'], default: '0'}}
      responses:
        '200':
          description: The allocations.
          content: {application/json: {schema: {$ref: '#/components/schemas/Allocations'}}}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/allocations/{name}:
    parameters:
      - $ref: '#/components/parameters/EventPath'
      - {name: name, in: path, required: true, description: "Up to 60 characters, case-insensitive.", schema: {type: string}}
    put:
      operationId: setAllocation
      tags: [catalog]
      summary: Create an allocation, or change its access.
      description: |
        A new allocation is empty. An event can have 63 allocations besides `public`, which is always open to all buyers. The event's version increases.
      security: [{apiKey: [organiser]}]
      parameters: [{name: dry_run, in: query, description: Validate the request without applying it., schema: {type: boolean, default: false}}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [access]
              properties:
                access: {$ref: '#/components/schemas/AllocationAccess'}
                reason: {type: string}
      responses:
        '200':
          description: The allocation after the change.
          content: {application/json: {schema: {$ref: '#/components/schemas/Allocation'}}}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/moves:
    parameters: [{$ref: '#/components/parameters/EventPath'}]
    get:
      operationId: listMoves
      tags: [catalog]
      summary: List allocation moves and capacity changes.
      description: Returns at most 500 entries, with planned and running ones first, then the newest.
      security: [{apiKey: [organiser]}]
      responses:
        '200':
          description: The moves.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [moves]
                properties:
                  moves: {type: array, items: {$ref: '#/components/schemas/Move'}}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Refused'}
    post:
      operationId: moveStock
      tags: [catalog]
      summary: Move free seats and units to another allocation, now or at a given time.
      description: |
        The whole move fails if a named seat is held or sold (409 seat-taken, with `conflicts`), or if too few are free (409 not-enough, with `free`). For
        rows, sections and categories, only the free seats move. A move with `at` takes the seats that are free at that time. An accepted move completes even
        if a node crashes.
      security: [{apiKey: [organiser]}]
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}, {name: dry_run, in: query, description: Validate the request without applying it., schema: {type: boolean, default: false}}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewMove'}
            examples:
              row: {value: {to: sponsor, rows: [N-1], reason: Contract of May}}
              later: {value: {from: production, to: public, area: floor, quantity: 2000, at: '2031-05-01T12:00:00+02:00'}}
      responses:
        '201':
          description: Completed or scheduled. If an owner is unavailable, the move is `running` and completes automatically.
          headers: {Idempotency-Replayed: {$ref: '#/components/headers/IdempotencyReplayed'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Move'}}}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/moves/{id}:
    parameters:
      - $ref: '#/components/parameters/EventPath'
      - {name: id, in: path, required: true, description: The id of the move., schema: {type: string}}
    delete:
      operationId: cancelMove
      tags: [catalog]
      summary: Cancel a scheduled move.
      description: Returns 409 illegal-transition if the move has started. Cancelling is idempotent.
      security: [{apiKey: [organiser]}]
      parameters: [{name: reason, in: query, description: For the audit log., schema: {type: string}}, {name: dry_run, in: query, description: 'Check and answer, but change nothing.', schema: {type: boolean, default: false}}]
      responses:
        '200':
          description: Cancelled.
          content: {application/json: {schema: {$ref: '#/components/schemas/Move'}}}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/areas/{area}:
    parameters:
      - $ref: '#/components/parameters/EventPath'
      - {name: area, in: path, required: true, description: The id of the area., schema: {type: string}}
    put:
      operationId: setCapacity
      tags: [catalog]
      summary: Change the capacity of an area.
      description: |
        Added units are public, and only free public units can be removed. If too few are free, the response is 409 not-enough, with `least_capacity`. The
        event's version increases. `Idempotency-Key` is optional: a retry with the same key and body returns the first attempt's move.
      security: [{apiKey: [organiser]}]
      parameters: [{name: dry_run, in: query, description: Validate the request without applying it., schema: {type: boolean, default: false}}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [capacity]
              properties:
                capacity: {type: integer, minimum: 0, maximum: 1000000}
                reason: {type: string}
      responses:
        '200':
          description: The change, as a move. `moved` is the number of units added or removed.
          headers: {Idempotency-Replayed: {$ref: '#/components/headers/IdempotencyReplayed'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Move'}}}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/map:
    parameters: [{$ref: '#/components/parameters/EventPath'}]
    get:
      operationId: getMap
      tags: [availability]
      summary: Get the seat map.
      description: |
        The compiled chart with prices. It changes only with the event's version, so revalidate it with If-None-Match. The order of `seats` in a segment
        matches the order of the availability bits.
      parameters: [{$ref: '#/components/parameters/IfNoneMatch'}, {$ref: '#/components/parameters/SaleCode'}]
      responses:
        '200':
          description: The map.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, Cache-Control: {$ref: '#/components/headers/CacheControl'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Map'}}}
        '304': {$ref: '#/components/responses/NotModified'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/embed/map.js:
    get:
      operationId: getMapElement
      tags: [availability]
      summary: Get the JavaScript module that defines the seat map element.
      description: |
        Load it with `<script type="module">`, and use `<ticketrush-map event="…">`. The element calls the API from which the module was loaded. A page on
        another origin must be listed in `origins`.
      parameters: [{$ref: '#/components/parameters/IfNoneMatch'}]
      responses:
        '200':
          description: The module.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, Cache-Control: {$ref: '#/components/headers/CacheControl'}}
          content: {text/javascript: {schema: {type: string}}}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/availability:
    parameters: [{$ref: '#/components/parameters/EventPath'}]
    get:
      operationId: getAvailability
      tags: [availability]
      summary: Get an event's availability.
      description: |
        Counts per segment; with `seats=1` also two bits per seat (0 free, 1 held, 2 being paid, 3 sold), four seats to a byte, the first seat in the lowest bits, in the order of the map.
        The counts cover the allocations that the caller may buy from. Other seats appear sold.

        `Accept: application/vnd.ticketrush.avail` selects a big-endian binary format: the four bytes `TRA1`; flags uint32 (bit 0: stale); as_of uint64, Unix ms; number of segments uint32;
        then per segment: segment, capacity, free, held, sold, seats (each uint32), and ceil(seats/4) bytes of two bits per seat. Areas have seats = 0.
      parameters:
        - {name: seats, in: query, description: Include the seats., schema: {type: string, enum: ['0', '1'], default: '0'}}
        - {name: allocation, in: query, description: 'Only this allocation: one that is open to the caller, or any that an API key with the scope sell may buy from.', schema: {type: string, maxLength: 200}}
        - {name: segment, in: query, description: Only this segment., schema: {type: integer, minimum: 1}}
        - $ref: '#/components/parameters/SaleCode'
        - $ref: '#/components/parameters/IfNoneMatch'
      responses:
        '200':
          description: The state at `as_of`. `stale` means that an owner was unreachable.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, Cache-Control: {$ref: '#/components/headers/CacheControl'}}
          content:
            application/json: {schema: {$ref: '#/components/schemas/Availability'}}
            application/vnd.ticketrush.avail: {schema: {type: string, format: binary}}
        '304': {$ref: '#/components/responses/NotModified'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/availability/stream:
    parameters: [{$ref: '#/components/parameters/EventPath'}]
    get:
      operationId: streamAvailability
      tags: [availability]
      summary: Stream committed changes of availability.
      description: |
        Server-sent events. `snapshot` and `seats` have the format of `availability?seats=1`; a delta has only the changed segments, or `changes` with single
        seats. `counts` has only counts, or the event's `state` if it has changed. Apply the fields that are present. After a reconnect with `Last-Event-ID`,
        the stream sends the missed events, or a snapshot if the ID is too old. A keep-alive comment is sent every 20 s.
      parameters:
        - {name: allocation, in: query, description: 'Only this allocation: one that is open to the caller, or any that an API key with the scope sell may buy from.', schema: {type: string, maxLength: 200}}
        - {name: Last-Event-ID, in: header, description: The id of the last event that was received., schema: {type: string, maxLength: 100}}
        - $ref: '#/components/parameters/SaleCode'
      responses:
        '200':
          description: The stream.
          headers: {Cache-Control: {$ref: '#/components/headers/CacheControl'}}
          content: {text/event-stream: {schema: {type: string}}}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/ticket-rules:
    parameters: [{$ref: '#/components/parameters/EventPath'}]
    get:
      operationId: getTicketRules
      tags: [tickets]
      summary: Get an event's rules for ticket names and transfers.
      responses:
        '200':
          description: The current rules.
          headers: {Cache-Control: {$ref: '#/components/headers/CacheControl'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/TicketRules'}}}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Refused'}
    put:
      operationId: setTicketRules
      tags: [tickets]
      summary: Set an event's rules for ticket names and transfers.
      description: The rules apply immediately, also to issued tickets. Omitted fields are unchanged.
      security: [{apiKey: [organiser]}]
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [names]
              properties:
                names: {type: string, enum: [none, optional, required], description: "With required, a ticket has no code and cannot be checked in until it has a name."}
                name_changes: {type: integer, minimum: 0, maximum: 100, description: "The number of changes per ticket, after the first name."}
                transfers: {type: integer, minimum: 0, maximum: 100, description: The number of transfers per ticket.}
                changes_end_s: {type: integer, minimum: 0, maximum: 31536000, description: Name changes and transfers end this many seconds before the event starts.}
            example: {names: required, name_changes: 2, transfers: 1, changes_end_s: 86400}
      responses:
        '200':
          description: The rules after the change.
          content: {application/json: {schema: {$ref: '#/components/schemas/TicketRules'}}}
        '400': {$ref: '#/components/responses/Malformed'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/holds:
    parameters: [{$ref: '#/components/parameters/EventPath'}]
    post:
      operationId: createHold
      tags: [holds]
      summary: Hold seats or units until a deadline.
      description: |
        Holds named seats, a quantity in an area, or `best_available` seats. Seats in several sections and units of areas form one atomic hold. With
        `together: any`, a party that fits in no single segment is split. With `on_conflict: nearest`, equivalent seats replace named seats that are taken.
        The response is sent after the hold is committed.

        limit-reached is stored under the idempotency key and replayed. limit-busy is not: the buyer's other holds are still in flight and may fail.

        Returned tickets are offered in waiting room order. If nothing is free, or no adjacent seats are free while matching ones are held, the problem has
        `position` and `next_ask_s`. The visitor stays on the waitlist by sending the hold again after that delay, with a new key. Polling faster gains
        nothing. A visitor who leaves such a hold unpaid moves to the end of the waitlist.
      security: [{room: []}, {edge: []}, {apiKey: [sell]}, {apiKey: [sell], edge: []}, {}]
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
        - {name: segment, in: query, description: "For best_available, the segment to choose from. Otherwise a hint, which is validated.", schema: {type: integer, minimum: 1}}
        - $ref: '#/components/parameters/Direct'
        - $ref: '#/components/parameters/AccountToken'
        - $ref: '#/components/parameters/SaleCode'
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewHold'}
            examples:
              named: {value: {items: [{seat: N-12-7, type: adult}, {seat: N-12-8, type: child}], on_conflict: nearest}}
              area: {value: {items: [{area: floor, quantity: 2}]}}
              best: {value: {best_available: {quantity: 4, categories: [A, B], together: preferred}}}
              names: {value: {buyer: {documents: [X1234567, 'P 987-6543']}, best_available: {quantity: 2}}}
      responses:
        '201':
          description: Held.
          headers:
            Location: {$ref: '#/components/headers/Location'}
            Set-Cookie: {$ref: '#/components/headers/SetCookie'}
          content: {application/json: {schema: {$ref: '#/components/schemas/Hold'}, examples: {hold: {$ref: '#/components/examples/Hold'}}}}
        '200':
          description: A replay, with the hold's remaining TTL.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/IdempotencyReplayed'}
            Set-Cookie: {$ref: '#/components/headers/SetCookie'}
          content: {application/json: {schema: {$ref: '#/components/schemas/Hold'}}}
        '400': {$ref: '#/components/responses/Malformed'}
        '401': {$ref: '#/components/responses/AccountRefused'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '410': {$ref: '#/components/responses/Gone'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/holds/{id}:
    parameters: [{$ref: '#/components/parameters/HoldPath'}, {$ref: '#/components/parameters/Direct'}]
    get:
      operationId: getHold
      tags: [holds]
      summary: Get a hold.
      security: [{holdToken: []}, {apiKey: [box_office]}]
      responses:
        '200':
          description: The hold.
          content: {application/json: {schema: {$ref: '#/components/schemas/Hold'}}}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '410': {$ref: '#/components/responses/Gone'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}
    patch:
      operationId: changeHold
      tags: [holds]
      summary: Extend a hold.
      description: Sets the deadline to the event's hold TTL from now, but no later than `max_expires_at`.
      security: [{holdToken: []}, {apiKey: [box_office]}]
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/HoldChange'}}}
      responses:
        '200':
          description: Extended, or a replay.
          headers: {Idempotency-Replayed: {$ref: '#/components/headers/IdempotencyReplayed'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Hold'}}}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '410': {$ref: '#/components/responses/Gone'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: releaseHold
      tags: [holds]
      summary: Release a hold.
      description: Returns 409 illegal-transition if the hold has an open order; cancel the order instead.
      security: [{holdToken: []}, {apiKey: [box_office]}]
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      responses:
        '204':
          description: Released, or a replay.
          headers: {Idempotency-Replayed: {$ref: '#/components/headers/IdempotencyReplayed'}}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '410': {$ref: '#/components/responses/Gone'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/holds/{id}/order:
    parameters: [{$ref: '#/components/parameters/HoldPath'}, {$ref: '#/components/parameters/Direct'}]
    post:
      operationId: openOrder
      tags: [orders]
      summary: Open an order for a hold.
      description: Fixes the prices and the hold's seats. The hold can still be extended. A hold has at most one open order.
      security: [{holdToken: []}, {apiKey: [box_office]}]
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: false
        content: {application/json: {schema: {$ref: '#/components/schemas/NewOrder'}}}
      responses:
        '201':
          description: Opened.
          headers:
            Location: {$ref: '#/components/headers/Location'}
            Set-Cookie: {$ref: '#/components/headers/SetCookie'}
          content: {application/json: {schema: {$ref: '#/components/schemas/Order'}, examples: {order: {$ref: '#/components/examples/Order'}}}}
        '200':
          description: A replay.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/IdempotencyReplayed'}
            Set-Cookie: {$ref: '#/components/headers/SetCookie'}
          content: {application/json: {schema: {$ref: '#/components/schemas/Order'}}}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '410': {$ref: '#/components/responses/Gone'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/orders:
    get:
      operationId: listOrders
      tags: [orders]
      summary: List the orders and received tickets for which the browser has cookies.
      description: |
        Returns the orders and transferred tickets whose cookies the request has, newest first and at most 100 of each. The cookies are `order_‹uuid›` and
        `tkt_‹uuid›`; the API sets them when it creates an order, opens its link or transfers a ticket. Without cookies, the lists are empty.
        An API key is ignored, with a warning: use `listEventOrders`.
      security: [{}]
      responses:
        '200':
          description: The lists.
          headers: {X-Stockd-Warning: {$ref: '#/components/headers/Warning'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/KnownOrders'}}}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/orders:
    parameters: [{$ref: '#/components/parameters/EventPath'}]
    get:
      operationId: listEventOrders
      tags: [orders]
      summary: List an event's orders, newest first.
      description: |
        An order must match all filters. While `has_more` is true, repeat the request with `next_cursor` in `starting_after`. An order's position
        never changes, so concurrent writes cause no order to be skipped or repeated. Orders that are opened after the first page may be missing.
      security: [{apiKey: [sell]}, {apiKey: [support]}, {apiKey: [finance]}]
      parameters:
        - {name: state, in: query, schema: {$ref: '#/components/schemas/OrderState'}}
        - {name: reference, in: query, description: "The order's exact reference.", schema: {type: string, minLength: 1, maxLength: 200}}
        - {name: provider, in: query, description: 'Only orders with a payment at this provider, successful or not. A request examines at most 2,000 orders, so a page may be short or empty although has_more is true.', schema: {type: string, pattern: '^[a-z][a-z0-9_-]{0,31}$'}}
        - {name: payment_reference, in: query, description: "A payment's identifier at its provider, or its reference at the box office.", schema: {type: string, minLength: 1, maxLength: 200}}
        - {name: created_from, in: query, description: Only orders opened at or after this time., schema: {type: string, format: date-time}}
        - {name: created_before, in: query, description: Only orders opened before this time., schema: {type: string, format: date-time}}
        - {name: limit, in: query, description: The maximum number of orders., schema: {type: integer, minimum: 1, maximum: 100, default: 10}}
        - {name: starting_after, in: query, description: 'The next_cursor of the previous page, or the ID of any order of the event.', schema: {$ref: '#/components/schemas/OrderID'}}
      responses:
        '200':
          description: One page.
          headers: {X-Stockd-Warning: {$ref: '#/components/headers/Warning'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/OrderPage'}}}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/orders/{id}:
    parameters: [{$ref: '#/components/parameters/OrderPath'}]
    get:
      operationId: getOrder
      tags: [orders]
      summary: Get an order.
      description: For an order with an external payment, an API key with the role sell has the rights of the role support.
      security: [{orderToken: []}, {apiKey: [support]}]
      parameters: [{$ref: '#/components/parameters/OrderWait'}]
      responses:
        '200':
          description: The order. If the request used its cookie, the cookie is renewed.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, Set-Cookie: {$ref: '#/components/headers/SetCookie'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Order'}}}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '410': {$ref: '#/components/responses/Gone'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/order-searches:
    post:
      operationId: findOrders
      tags: [orders]
      summary: Search orders by e-mail address, name, number, seat, payment, reference or metadata.
      description: |
        This is a POST so that the search text appears in no URL; it needs no Idempotency-Key. An organiser's key finds only orders of that organiser's
        events. The audit log records the numbers of the matching orders, but never the text.
      security: [{apiKey: [support]}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [text]
              properties:
                text: {type: string, minLength: 1, maxLength: 300}
                event: {type: string, description: "A slug or ID. Without it, all events are searched, except that seats are searched only in events that have not ended."}
            example: {text: 105 row 4 seat 1}
      responses:
        '200':
          description: The orders, the newest first.
          content: {application/json: {schema: {$ref: '#/components/schemas/FoundOrders'}}}
        '400': {$ref: '#/components/responses/Malformed'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/orders/{id}/buyer:
    parameters: [{$ref: '#/components/parameters/OrderPath'}]
    patch:
      operationId: correctAddress
      tags: [orders]
      summary: Correct the buyer's e-mail address.
      description: Sends no mail and needs no Idempotency-Key. Links that were sent to the previous address stay valid.
      security: [{apiKey: [support]}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, additionalProperties: false, required: [email], properties: {email: {type: string}}}
            example: {email: ada@example.org}
      responses:
        '200':
          description: The buyer.
          content: {application/json: {schema: {$ref: '#/components/schemas/Contact'}}}
        '400': {$ref: '#/components/responses/Malformed'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/orders/{id}/billing:
    parameters: [{$ref: '#/components/parameters/OrderPath'}]
    get:
      operationId: getBilling
      tags: [orders]
      summary: Get the billing details of an order.
      description: Unlike a request for the receipt, this does not issue the invoice.
      security: [{orderToken: []}, {apiKey: [support]}]
      responses:
        '200':
          description: The billing details, or an empty object if none were given.
          content: {application/json: {schema: {$ref: '#/components/schemas/Recipient'}}}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Refused'}
    put:
      operationId: setBilling
      tags: [orders]
      summary: Set or correct the billing details of an order.
      description: Replaces all fields, and needs no Idempotency-Key. Once the invoice is issued, a change is rejected with 409 `invoice-issued`.
      security: [{orderToken: []}, {apiKey: [support]}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Billing'}}}
      responses:
        '200':
          description: The stored details.
          content: {application/json: {schema: {$ref: '#/components/schemas/Recipient'}}}
        '400': {$ref: '#/components/responses/Malformed'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/orders/{id}/cancel:
    parameters: [{$ref: '#/components/parameters/OrderPath'}]
    post:
      operationId: cancelOrder
      tags: [orders]
      summary: Cancel an order, releasing its seats and refunding any payment.
      description: |
        A paid order is refunded under the rules of `refunds`. An order with a payment in progress is rejected unless `stop_payment` is true, which is meant
        for a buyer who returned from the provider without paying. The payment is then stopped at the provider before the seats are released; if it succeeds
        meanwhile, the order stays paid. The response's `state` has the outcome.
      security: [{orderToken: []}, {apiKey: [box_office]}]
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: false
        content: {application/json: {schema: {$ref: '#/components/schemas/CancelOrder'}}}
      responses:
        '200':
          description: Cancelled or refunding. An order that had already ended keeps its state. With `stop_payment`, the state is `paid` or `issued` if the payment had succeeded.
          headers: {Idempotency-Replayed: {$ref: '#/components/headers/IdempotencyReplayed'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Order'}}}
        '202':
          description: The provider has not confirmed that the payment was stopped. The order is `stuck`, and resolves automatically when a retry succeeds.
          headers: {Idempotency-Replayed: {$ref: '#/components/headers/IdempotencyReplayed'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Order'}}}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/orders/{id}/offer:
    parameters: [{$ref: '#/components/parameters/OrderPath'}]
    post:
      operationId: answerSeatOffer
      tags: [orders]
      summary: Accept or decline replacement seats after a late payment.
      description: |
        A buyer who pays after the order has expired or was cancelled gets the same seats if they are free. Otherwise the order returns to `paying` and has an
        `offer` of seats that are at least as good, at the price paid, held until the offer expires. Accepting completes the order with those seats.
        Declining, or letting the offer expire, refunds the payment.
      security: [{orderToken: []}, {apiKey: [box_office]}]
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/SeatAnswer'}}}
      responses:
        '200':
          description: Done.
          headers: {Idempotency-Replayed: {$ref: '#/components/headers/IdempotencyReplayed'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Order'}}}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/orders/{id}/refunds:
    parameters: [{$ref: '#/components/parameters/OrderPath'}]
    post:
      operationId: refundOrder
      tags: [orders]
      summary: Refund all or part of a paid order.
      description: |
        The tickets are void when the response is sent. The provider's refund and the release of the seats follow asynchronously. The order is `refunding`
        until the money is sent, then `refunded`, or `issued` again after a partial refund. Operators can refund at any time, and buyers until the event's
        `refunds_until`.

        A transferred ticket belongs to its recipient: a buyer's refund without `items` skips it, and one that names it fails with `ticket-refused`
        (`passed-on`). If the ticket was transferred back, also send its token (`X-Ticket-Token` or its cookie). A buyer's refund that includes checked-in
        seats fails with `ticket-refused` (`checked-in`), and `conflicts` lists them.
      security: [{orderToken: []}, {apiKey: [support]}]
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: false
        content: {application/json: {schema: {$ref: '#/components/schemas/NewRefund'}}}
      responses:
        '201':
          description: The refund is decided.
          content: {application/json: {schema: {$ref: '#/components/schemas/Order'}}}
        '200':
          description: A replay.
          headers: {Idempotency-Replayed: {$ref: '#/components/headers/IdempotencyReplayed'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Order'}}}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/orders/{id}/refunds/{refund}/payment:
    parameters:
      - {$ref: '#/components/parameters/OrderPath'}
      - {name: refund, in: path, required: true, description: 'The `id` of one of the order''s `refunds`.', schema: {type: string}}
    post:
      operationId: recordRefundPayment
      tags: [orders]
      summary: Record that a refund was paid by other means.
      description: |
        For a refund that the provider rejected, that failed, or whose outbox call is dead. The refund becomes `sent`, the provider is not called again, and
        the amount is posted from the operator's bank account. The key must not be limited to an organiser. A request with the same reference is a retry. The
        response is 409 `illegal-transition` if the buyer has the money or may still get it from the provider, a dispute, or a payment with another reference.
      security: [{apiKey: [ops]}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [reference]
              properties:
                reference: {type: string, minLength: 1, maxLength: 200, description: The reference of the transfer. The buyer can read it.}
              example: {reference: SEPA 2027-0412}
      responses:
        '201':
          description: Recorded.
          content: {application/json: {schema: {$ref: '#/components/schemas/Order'}}}
        '200':
          description: Recorded before with the same reference.
          headers: {Idempotency-Replayed: {$ref: '#/components/headers/IdempotencyReplayed'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Order'}}}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/holds/{id}/payments:
    parameters: [{$ref: '#/components/parameters/HoldPath'}, {$ref: '#/components/parameters/Direct'}]
    post:
      operationId: payHold
      tags: [orders]
      summary: Record a payment that your shop takes for a hold.
      description: |
        Opens the hold's order and pins its seats until `paying_until`, while the buyer pays at an external provider. Report the result with
        `POST /v1/payment-outcomes`. With `paid`, this one request sells the seats. If the hold already has an order, that order gets the payment.

        A `paid` request for a hold that has ended is a late payment. Check the order's `state`: `paid` or `issued` if it has its seats, `paying` while
        other seats are sought or offered, and `refunding` if you must return the money.
      security: [{apiKey: [sell], holdToken: []}, {apiKey: [box_office]}]
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/NewHoldPayment'}}}
      responses:
        '201':
          description: The order with the payment.
          headers: {Location: {$ref: '#/components/headers/Location'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Order'}}}
        '200':
          description: A replay, with the order's current state.
          headers: {Idempotency-Replayed: {$ref: '#/components/headers/IdempotencyReplayed'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Order'}}}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '410': {$ref: '#/components/responses/Gone'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/payment-outcomes:
    post:
      operationId: reportOutcome
      tags: [orders]
      summary: Report the outcome of an external payment.
      description: |
        A payment is either `paid` or `failed`. A paid one can then be `refunded` or `charged_back`. An outcome that was reported before with another
        idempotency key, or that contradicts the payment's state, fails with `outcome-conflict` and changes nothing. Idempotency keys are scoped per
        payment and outcome.
      security: [{apiKey: [sell]}]
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/NewOutcome'}}}
      responses:
        '201':
          description: The payment's order, after the outcome.
          content: {application/json: {schema: {$ref: '#/components/schemas/Order'}}}
        '200':
          description: A replay, with the order's current state.
          headers: {Idempotency-Replayed: {$ref: '#/components/headers/IdempotencyReplayed'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Order'}}}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/orders/{id}/payments:
    parameters: [{$ref: '#/components/parameters/OrderPath'}]
    post:
      operationId: startPayment
      tags: [orders]
      summary: Start a payment.
      description: |
        Pins the seats for this attempt and creates the payment at the provider. Redirect the buyer to `pay_url`, then poll the order until it is issued. An
        order with a total of 0 is paid immediately, whichever provider is named, and its `pay_url` is the `return_url`.

        If the provider does not accept the total, the problem is `payment-mismatch`; without `attempts_left`, it is `too-many-attempts`. While the provider
        accepts no payments, it is `overloaded`: the seats stay held, and the request can be retried with the same key.

        The provider `desk` needs an API key with the role box_office and a `method`, and pays the order immediately.

        An external provider needs an API key with the role sell and a `reference`, and works as in `POST /v1/holds/{id}/payments`.
      security: [{orderToken: []}, {apiKey: [box_office]}]
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
        - {name: dry_run, in: query, description: "For the provider desk, validate the request without applying it.", schema: {type: boolean}}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/NewPayment'}}}
      responses:
        '201':
          description: Started.
          content: {application/json: {schema: {$ref: '#/components/schemas/Payment'}, examples: {payment: {$ref: '#/components/examples/Payment'}}}}
        '200':
          description: The payment that is already in progress.
          headers: {Idempotency-Replayed: {$ref: '#/components/headers/IdempotencyReplayed'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Payment'}}}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '410': {$ref: '#/components/responses/Gone'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/orders/{id}/tickets:
    parameters: [{$ref: '#/components/parameters/OrderPath'}]
    get:
      operationId: listTickets
      tags: [tickets]
      summary: List an order's tickets.
      security: [{orderToken: []}, {apiKey: [box_office]}]
      parameters:
        - {$ref: '#/components/parameters/OrderWait'}
        - {name: include, in: query, description: 'svg adds the QR codes of the first 20 tickets as svg_text, which saves a request for each.', schema: {type: string, enum: [svg]}}
      responses:
        '200':
          description: Issued, or ended without tickets. After a long poll, the order may be in any state.
          content: {application/json: {schema: {$ref: '#/components/schemas/Tickets'}}}
        '202':
          description: Not issued yet; retry after Retry-After.
          headers: {Retry-After: {$ref: '#/components/headers/RetryAfter'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Tickets'}}}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/orders/{id}/tickets.html:
    parameters: [{$ref: '#/components/parameters/OrderPath'}]
    get:
      operationId: printTickets
      tags: [tickets]
      summary: Get an order's valid tickets as a printable page.
      description: Prints one ticket per sheet, and uses no JavaScript.
      security: [{orderToken: []}, {apiKey: [box_office]}]
      parameters: [{$ref: '#/components/parameters/Symbology'}, {$ref: '#/components/parameters/TimeZoneQuery'}, {$ref: '#/components/parameters/PrintLanguage'}]
      responses: &printed
        '200':
          description: The printable document.
          headers: {Cache-Control: {$ref: '#/components/headers/CacheControl'}}
          content:
            text/html: {schema: {type: string}}
            application/pdf: {schema: {type: string, format: binary}}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/orders/{id}/tickets.pdf:
    parameters: [{$ref: '#/components/parameters/OrderPath'}]
    get:
      operationId: getTicketsPDF
      tags: [tickets]
      summary: Get an order's valid tickets as a PDF.
      description: |
        A4, with one ticket per page. The embedded font, DejaVu Sans, covers Latin, Greek, Cyrillic, Armenian and Georgian. A name in an unsupported script is
        replaced by a reference to the printable page, which supports all scripts.
      security: [{orderToken: []}, {apiKey: [box_office]}]
      parameters: [{$ref: '#/components/parameters/Symbology'}, {$ref: '#/components/parameters/TimeZoneQuery'}, {$ref: '#/components/parameters/PrintLanguage'}]
      responses: *printed

  /v1/orders/{id}/receipt:
    parameters: [{$ref: '#/components/parameters/OrderPath'}]
    get:
      operationId: getReceipt
      tags: [orders]
      summary: Get an order's receipt, with its invoice and credit notes.
      description: Once the tickets are issued, the documents are created on first request or by `stockd invoice make`. Each series is numbered without gaps.
      security: [{orderToken: []}, {apiKey: [support]}]
      responses:
        '200':
          description: The receipt.
          content: {application/json: {schema: {$ref: '#/components/schemas/Receipt'}}}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/orders/{id}/receipt.html:
    parameters: [{$ref: '#/components/parameters/OrderPath'}]
    get:
      operationId: printReceipt
      tags: [orders]
      summary: Get the receipt as a printable page.
      security: [{orderToken: []}, {apiKey: [support]}]
      parameters: [{$ref: '#/components/parameters/DocumentQuery'}, {$ref: '#/components/parameters/TimeZoneQuery'}, {$ref: '#/components/parameters/PrintLanguage'}]
      responses: *printed

  /v1/orders/{id}/receipt.pdf:
    parameters: [{$ref: '#/components/parameters/OrderPath'}]
    get:
      operationId: getReceiptPDF
      tags: [orders]
      summary: Get the receipt as a PDF.
      security: [{orderToken: []}, {apiKey: [support]}]
      parameters: [{$ref: '#/components/parameters/DocumentQuery'}, {$ref: '#/components/parameters/TimeZoneQuery'}, {$ref: '#/components/parameters/PrintLanguage'}]
      responses: *printed

  /v1/orders/{id}/links:
    parameters: [{$ref: '#/components/parameters/OrderPath'}]
    post:
      operationId: linkOrder
      tags: [orders]
      summary: Create a link that opens the order on another device.
      description: |
        The secret is in the URL's fragment, which browsers do not send to servers. The linked page posts it to /v1/order-links. A buyer's link expires no
        later than the order's token; a link created with an API key can outlive it. The link and the token obtained with it become invalid when that key is
        revoked or expires, unless the key opened the order or was sent with the buyer's token.
      security: [{orderToken: []}, {apiKey: [support]}]
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        content:
          application/json:
            schema: {type: object, additionalProperties: false, properties: {ttl_s: {type: integer, minimum: 60, maximum: 7776000, default: 604800}}}
            example: {ttl_s: 86400}
      responses:
        '201':
          description: The link.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [url, expires_at, expires_in_s]
                properties: {url: {type: string}, expires_at: {$ref: '#/components/schemas/Time'}, expires_in_s: {$ref: '#/components/schemas/Seconds'}}
        '400': {$ref: '#/components/responses/Malformed'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/orders/{id}/calendar.ics:
    parameters: [{$ref: '#/components/parameters/OrderPath'}]
    get:
      operationId: getCalendar
      tags: [orders]
      summary: Get an order's calendar entry.
      description: An iCalendar file (RFC 5545). Its UID is stable, and its SEQUENCE is the event's version. It contains no ticket code or link.
      security: [{orderToken: []}, {apiKey: [support]}]
      parameters: [{$ref: '#/components/parameters/PrintLanguage'}]
      responses:
        '200':
          description: The entry.
          content: {text/calendar: {schema: {type: string}}}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/orders/{id}/mails:
    parameters: [{$ref: '#/components/parameters/OrderPath'}]
    post:
      operationId: mailOrder
      tags: [orders]
      summary: Resend the tickets by e-mail.
      description: |
        A request with an API key may set `email`, which becomes the order's address even if the mail is then rejected. Beyond the limits in
        docs/storefront/mail.md, the response is 429. The `reason` of `mail-refused` is off, no-address, no-tickets or external.
      security: [{orderToken: []}, {apiKey: [support]}]
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        content:
          application/json:
            schema: {type: object, additionalProperties: false, properties: {email: {type: string}}}
            example: {}
      responses:
        '202':
          description: The mail is in the outbox.
          content: {application/json: {schema: {$ref: '#/components/schemas/Mail'}}}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/lost-tickets:
    parameters: [{$ref: '#/components/parameters/EventPath'}]
    post:
      operationId: mailLostTickets
      tags: [orders]
      summary: Resend the event's tickets that belong to an e-mail address.
      description: The node responds before it searches, so the response never reveals whether the address has orders.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, additionalProperties: false, required: [email], properties: {email: {type: string}}}
            example: {email: ada@example.org}
      responses:
        '202':
          description: The tickets are sent if the address has any and is within its rate limits.
          content: {application/json: {schema: {type: object, additionalProperties: false}}}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/order-links:
    post:
      operationId: openOrderLink
      tags: [orders]
      summary: Exchange a link for its order and token.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, additionalProperties: false, required: [link], properties: {link: {type: string, maxLength: 200, description: "The link's fragment, after the `#`."}}}
            example: {link: sl1.1.AZj39X88fFKcHRtrXwwqEQBpOuUA.c2lnbmF0dXJl}
      responses:
        '200':
          description: The order; a browser gets its cookie.
          headers: {Set-Cookie: {$ref: '#/components/headers/SetCookie'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Order'}}}
        '400': {$ref: '#/components/responses/Malformed'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '410': {$ref: '#/components/responses/Gone'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/tickets/{file}:
    parameters:
      - name: file
        in: path
        required: true
        description: The ticket's ID. Append `.svg` or `.png` for an image of its code, `.html` or `.pdf` for a printable ticket, or `.ics` for its calendar entry.
        schema: {type: string, pattern: '^tkt_[0-9a-f-]{36}(\.(svg|png|pdf|html|ics))?$'}
        example: tkt_0198f7f5-7f3c-7c52-9c1d-1b6d5f0c2a11.svg
    get:
      operationId: getTicketFile
      tags: [tickets]
      summary: Get a ticket as JSON, as an image of its code, or for printing.
      security: [{orderToken: []}, {ticketToken: []}, {apiKey: [box_office]}]
      parameters: [{$ref: '#/components/parameters/Symbology'}, {$ref: '#/components/parameters/TimeZoneQuery'}, {$ref: '#/components/parameters/PrintLanguage'}]
      responses:
        '200':
          description: The ticket, image or document.
          headers: {Cache-Control: {$ref: '#/components/headers/CacheControl'}}
          content:
            application/json: {schema: {$ref: '#/components/schemas/Ticket'}}
            image/svg+xml: {schema: {type: string}}
            image/png: {schema: {type: string, format: binary}}
            text/html: {schema: {type: string}}
            text/calendar: {schema: {type: string}}
            application/pdf: {schema: {type: string, format: binary}}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/orders/{id}/tickets/{ticket}/holder:
    parameters: [{$ref: '#/components/parameters/OrderPath'}, {$ref: '#/components/parameters/TicketPath'}]
    put:
      operationId: nameTicketOfOrder
      tags: [tickets]
      summary: Set the holder of a ticket in an order.
      description: |
        Voids and revokes the ticket, and returns its replacement, whose code is bound to the name. Setting the first name is not a change; later changes count against the
        event's limit and deadline, which do not apply to API keys with `ops`. The identity document is stored only as a keyed hash. Setting the same name
        again has no effect.
      security: [{orderToken: []}, {ticketToken: []}, {apiKey: [box_office]}]
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Holder'}
            example: {name: Ada Lovelace, document: C01X00T47}
      responses:
        '200':
          description: The replacement ticket.
          headers: {Idempotency-Replayed: {$ref: '#/components/headers/IdempotencyReplayed'}, Set-Cookie: {$ref: '#/components/headers/SetCookie'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Ticket'}}}
        '400': {$ref: '#/components/responses/Malformed'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/tickets/{ticket}/holder:
    parameters: [{$ref: '#/components/parameters/TicketPath'}]
    put:
      operationId: nameTicket
      tags: [tickets]
      summary: Set a ticket's holder.
      description: |
        Voids and revokes the ticket, and returns its replacement, whose code is bound to the name. Setting the first name is not a change; later changes count against the
        event's limit and deadline, which do not apply to API keys with `ops`. The identity document is stored only as a keyed hash. Setting the same name
        again has no effect.
      security: [{orderToken: []}, {ticketToken: []}, {apiKey: [box_office]}]
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Holder'}
            example: {name: Ada Lovelace, document: C01X00T47}
      responses:
        '200':
          description: The replacement ticket.
          headers: {Idempotency-Replayed: {$ref: '#/components/headers/IdempotencyReplayed'}, Set-Cookie: {$ref: '#/components/headers/SetCookie'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Ticket'}}}
        '400': {$ref: '#/components/responses/Malformed'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/tickets/{ticket}/offers:
    parameters: [{$ref: '#/components/parameters/TicketPath'}]
    post:
      operationId: offerTicket
      tags: [tickets]
      summary: Offer a ticket for transfer.
      description: Returns a single-use code. Any holder of the code can accept the ticket, so give it to one person only and never put it in a URL.
      security: [{orderToken: []}, {ticketToken: []}, {apiKey: [box_office]}]
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties: {ttl_s: {type: integer, minimum: 60, maximum: 5184000, default: 259200, description: The offer's TTL. It expires no later than the event's deadline for transfers.}}
            example: {ttl_s: 86400}
      responses:
        '200': &offer
          description: The offer.
          headers: {Idempotency-Replayed: {$ref: '#/components/headers/IdempotencyReplayed'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Offer'}}}
        '201': *offer
        '400': {$ref: '#/components/responses/Malformed'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/tickets/{ticket}/offers/{offer}:
    parameters:
      - $ref: '#/components/parameters/TicketPath'
      - {name: offer, in: path, required: true, schema: {type: string, pattern: '^off_[0-9a-f-]{36}$'}}
    delete:
      operationId: cancelOffer
      tags: [tickets]
      summary: Cancel a transfer offer.
      security: [{orderToken: []}, {ticketToken: []}, {apiKey: [box_office]}]
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      responses:
        '204': {description: The offer is no longer open., headers: {Idempotency-Replayed: {$ref: '#/components/headers/IdempotencyReplayed'}}}
        '400': {$ref: '#/components/responses/Malformed'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/ticket-offers:
    post:
      operationId: showOffer
      tags: [tickets]
      summary: Preview a transfer offer by its code.
      description: |
        Lets the recipient see the offer before accepting it. It changes nothing, and fails if `acceptTicket` would. It is a POST so that the code appears in
        no URL. The response stores the code in an HttpOnly cookie for an hour; a request without `code` uses that cookie, and its response includes the code.
      requestBody: &offerCode
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties: {code: {type: string, minLength: 1, maxLength: 64, description: Spaces and dashes are ignored. Required without the cookie.}}
            example: {code: KJ4MZ-TQ8WP-2XVHN-7RBCD}
      responses:
        '200':
          description: The offered ticket.
          headers: {Set-Cookie: {$ref: '#/components/headers/SetCookie'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Offered'}}}
        '400': {$ref: '#/components/responses/Malformed'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/ticket-transfers:
    post:
      operationId: acceptTicket
      tags: [tickets]
      summary: Accept a transfer offer.
      description: |
        Voids the sender's ticket and issues a new one, which the token in the response grants access to. If the organiser's site has accounts, the
        recipient's account token is required. A refund still goes to the original buyer, and voids the ticket regardless of its holder.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}, {$ref: '#/components/parameters/AccountToken'}]
      requestBody: *offerCode
      responses:
        '200': &accepted
          description: The recipient's ticket.
          headers:
            Idempotency-Replayed: {$ref: '#/components/headers/IdempotencyReplayed'}
            Location: {$ref: '#/components/headers/Location'}
            Set-Cookie: {$ref: '#/components/headers/SetCookie'}
          content: {application/json: {schema: {$ref: '#/components/schemas/Ticket'}}}
        '201': *accepted
        '401': {$ref: '#/components/responses/AccountRefused'}
        '400': {$ref: '#/components/responses/Malformed'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/rooms:
    get:
      operationId: listRooms
      tags: [operation]
      summary: List the waiting rooms that the API key may use, and their owners.
      description: An organiser's key sees its own rooms and those that are open to it, without other organisers in `open_to`.
      security: [{apiKey: [organiser]}]
      responses:
        '200':
          description: The rooms, in order of name.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [rooms]
                properties: {rooms: {type: array, items: {$ref: '#/components/schemas/RoomAccess'}}}
        default: {$ref: '#/components/responses/Refused'}

  /v1/rooms/{room}:
    parameters: [{name: room, in: path, required: true, description: The name of a waiting room. It need not exist yet., schema: {type: string}}]
    patch:
      operationId: changeRoomAccess
      tags: [operation]
      summary: Assign a waiting room to an owner, or open it to organisers.
      description: It needs a key without an organiser. It is idempotent and needs no Idempotency-Key. Existing events keep the room.
      security: [{apiKey: [ops]}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                organiser: {type: string, description: 'The new owner; empty for the operator. If it is missing, the present owner is confirmed.'}
                open_to: {type: array, description: Organisers that gain access., maxItems: 100, items: {type: string}}
                withdraw_from: {type: array, description: Organisers that lose access., maxItems: 100, items: {type: string}}
                reason: {type: string, description: For the audit log., maxLength: 500}
            example: {open_to: [arts], reason: Festival}
      responses:
        '200':
          description: The room after the change.
          content: {application/json: {schema: {$ref: '#/components/schemas/RoomAccess'}}}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/rooms/{room}/changes:
    parameters: [{name: room, in: path, required: true, description: The name of a waiting room., schema: {type: string}}]
    post:
      operationId: changeRoom
      tags: [operation]
      summary: Pause or resume a waiting room, switch passthrough, or set its admission limits.
      description: >-
        It needs a key of the operator or of the room's owner. The action passthrough lets every visitor bypass the queue,
        and enforce ends that; both need a key of the operator. It is idempotent and needs no Idempotency-Key.
      security: [{apiKey: [ops]}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [action, reason]
              properties:
                action: {type: string, enum: [pause, resume, rate, passthrough, enforce]}
                rate: {type: number, description: Admissions per second., exclusiveMinimum: 0, maximum: 100000}
                max_active: {type: integer, description: The maximum number of admitted visitors., minimum: 1, maximum: 1000000}
                reason: {type: string, description: The room's log publishes it., minLength: 1, maxLength: 300}
            example: {action: rate, rate: 80, reason: The bank is slow}
      responses:
        '204': {description: The room's owner has stored the change.}
        '404': {$ref: '#/components/responses/NotFound'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/me:
    get:
      operationId: getMe
      tags: [operation]
      summary: Get the person and roles of the request's API key.
      security: [{apiKey: []}]
      responses:
        '200':
          description: The key.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [name, person, roles]
                properties:
                  name: {type: string}
                  person: {type: string}
                  roles: {type: array, description: Its roles and those that they include., items: {type: string}}
                  shop_url: {type: string, description: 'The public URL of the shop for all events, if the node has that setting.'}
                  organiser: {type: string}
        '401': {$ref: '#/components/responses/Unauthorized'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/session:
    post:
      operationId: createSession
      tags: [operation]
      summary: Exchange an API key for a browser session.
      description: |
        Sets an HttpOnly, SameSite=Strict cookie and returns a token. A request with that cookie and `Authorization: Bearer <token>` has the rights of the
        key; neither works alone. The session expires after 12 hours, and as soon as the key is revoked or expires. A key has at most 100 sessions: a
        further one ends the oldest. A session cannot create another, and pages of other origins can neither create nor use one (403).
      security: [{apiKey: []}]
      responses:
        '201':
          description: The session.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [token, expires_at]
                properties:
                  token: {type: string}
                  expires_at: {type: string, format: date-time}
        '401': {$ref: '#/components/responses/Unauthorized'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: deleteSession
      tags: [operation]
      summary: End the request's browser session.
      description: With an API key instead of a session, it has no effect.
      security: [{apiKey: []}]
      responses:
        '204': {description: The session has ended on all nodes.}
        '401': {$ref: '#/components/responses/Unauthorized'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/keys:
    get:
      operationId: listKeys
      tags: [operation]
      summary: List API keys, oldest first, including expired and revoked ones.
      description: An organiser's key sees only that organiser's keys. The list has names, never secrets.
      security: [{apiKey: [organiser]}]
      responses:
        '200':
          description: The keys, and the roles that the request's key may grant.
          content: {application/json: {schema: {$ref: '#/components/schemas/Keys'}}}
        default: {$ref: '#/components/responses/Refused'}
    post:
      operationId: createKey
      tags: [operation]
      summary: Create an API key.
      description: |
        The response shows the secret, which cannot be retrieved later. The new key must have the same organiser as the creating key, no additional privileges
        and no later expiry; otherwise the response is 403. No Idempotency-Key is needed, because names are never reused: a retry gets 409 name-taken.
      security: [{apiKey: [organiser]}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/NewKey'}}}
      responses:
        '201':
          description: Created. `key` is the secret.
          content: {application/json: {schema: {$ref: '#/components/schemas/Key'}}}
        '409': {$ref: '#/components/responses/Conflict'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/keys/{name}:
    parameters:
      - {name: name, in: path, required: true, description: The key's name., schema: {type: string, minLength: 1, maxLength: 400}}
    delete:
      operationId: revokeKey
      tags: [operation]
      summary: Revoke an API key.
      description: All nodes reject the key from the next request. Revoking is idempotent.
      security: [{apiKey: [organiser]}]
      responses:
        '204': {description: Revoked.}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/gate-bundle:
    parameters: [{$ref: '#/components/parameters/EventPath'}]
    get:
      operationId: getGateBundle
      tags: [gates]
      summary: Get the data that a gate needs to check tickets offline.
      description: |
        Contains the public keys, the valid and the revoked tickets, their validity period (updated by a postponement), seat labels, and holders' names. Each
        name can be read only with its ticket's code.
      security: [{apiKey: [gate]}]
      responses:
        '200':
          description: The bundle; its format is that of `stockd gate`.
          content: {application/json: {schema: {$ref: '#/components/schemas/GateBundle'}}}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/feed:
    get:
      operationId: readFeed
      tags: [feed]
      summary: Read the changes to holds, orders, refunds and stock.
      description: |
        Returns entries in order. A reader that continues with `next` gets each entry once, from any node. An organiser's key gets only the entries of
        that organiser's events. Webhooks deliver the same entries, one per request.
      security: [{apiKey: [sell]}]
      parameters:
        - {name: after, in: query, description: "`next` of the previous page, `cursor` of an entry, or `now`. Omit it to start at the oldest retained entry.", schema: {type: string, minLength: 1, maxLength: 64}}
        - {name: event, in: query, description: Only the entries of the event with this ID or slug., schema: {type: string}}
        - {name: type, in: query, description: "Only these types, separated by commas. `order.*` selects a group.", schema: {type: string}}
        - {name: limit, in: query, description: The most entries on the page. The default is 100., schema: {type: integer, minimum: 1, maximum: 1000}}
        - {name: wait_s, in: query, description: "If there is no entry, wait this long for one. The headers are sent before the wait.", schema: {type: integer, minimum: 0, maximum: 20}}
      responses:
        '200':
          description: A page of the feed.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [entries, next, more]
                properties:
                  entries: {type: array, items: {$ref: '#/components/schemas/FeedEntry'}}
                  next: {type: string, description: The value of after for the next request. Store it even if the page is empty.}
                  more: {type: boolean, description: "The feed continues after next. With a filter, the page may be empty nevertheless."}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409':
          description: feed-disabled.
          content: {application/problem+json: {schema: {$ref: '#/components/schemas/Problem'}}}
        '410':
          description: 'cursor-expired: later entries have been deleted; feed-reset: the ledger was restored or has lost commits.'
          content: {application/problem+json: {schema: {$ref: '#/components/schemas/Problem'}}}
        '422': {$ref: '#/components/responses/Unprocessable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/revocations:
    parameters:
      - $ref: '#/components/parameters/EventPath'
      - {name: since, in: query, description: "The value of `next` in the previous response, or `since` in the bundle. Omit it for the first page.", schema: {type: string, maxLength: 64}}
    get:
      operationId: listRevocations
      tags: [gates]
      summary: List revoked tickets.
      description: Delivery is at least once, so a ticket may be listed twice but is never omitted.
      security: [{apiKey: [gate]}]
      responses:
        '200':
          description: A page of the list.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [revocations, next, more]
                properties:
                  revocations:
                    type: array
                    items:
                      type: object
                      additionalProperties: false
                      required: [ticket, reason, voided_at]
                      properties: {ticket: {$ref: '#/components/schemas/TicketID'}, reason: {type: string}, voided_at: {$ref: '#/components/schemas/Time'}}
                  next: {type: string}
                  more: {type: boolean, description: More entries are available; request them with next.}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/checkins:
    parameters: [{$ref: '#/components/parameters/EventPath'}]
    post:
      operationId: checkIn
      tags: [gates]
      summary: Check a ticket in, or upload offline scans.
      description: |
        If the ticket, or another ticket for its seat, has entered and not left, the result is `again`, with the gate and time of that scan. Of two simultaneous
        scans, exactly one is first. Every verdict has status 200, including red ones. Offline scans can be uploaded repeatedly and in any order.
      security: [{apiKey: [gate]}]
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                gate: {type: string, minLength: 1, maxLength: 64, description: The gate's name.}
                code: {type: string, maxLength: 1000, description: The code that was just scanned.}
                direction: {type: string, enum: [in, out], description: "`out` records an exit, after which the ticket can enter again. Only with `code`."}
                scans:
                  type: array
                  maxItems: 500
                  items:
                    type: object
                    additionalProperties: false
                    required: [ticket, at]
                    properties:
                      ticket: {$ref: '#/components/schemas/TicketID'}
                      gate: {type: string, maxLength: 64, description: Defaults to the request's gate.}
                      at: {$ref: '#/components/schemas/Time'}
            example: {gate: north-1, scans: [{ticket: tkt_0198f7f5-7f3c-7c52-9c1d-1b6d5f0c2a11, at: '2026-12-12T19:02:11.123456Z'}]}
      responses:
        '200':
          description: A verdict for each scan.
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [results]
                properties: {results: {type: array, items: {$ref: '#/components/schemas/GateVerdict'}}}
        '400': {$ref: '#/components/responses/Malformed'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/door-links:
    parameters: [{$ref: '#/components/parameters/EventPath'}]
    post:
      operationId: createDoorLink
      tags: [gates]
      summary: Create a link with which door staff scan tickets.
      description: |
        A link expires a day after the event's tickets do, and ends with the API key that created it. An event has at most 200.
        A rehearsal link ignores times and days, and its scans are no real entries. An Idempotency-Key is optional.
      security: [{apiKey: [organiser]}]
      requestBody: {required: true, content: {application/json: {schema: {type: object, additionalProperties: false, required: [name], properties: {name: {type: string, minLength: 1, maxLength: 64, description: The name of the gate.}, rehearsal: {type: boolean}}}}}}
      responses:
        '200': {description: 'The link that an earlier request with this Idempotency-Key created.', content: {application/json: {schema: {$ref: '#/components/schemas/DoorLink'}}}}
        '201': {description: 'The new link.', content: {application/json: {schema: {$ref: '#/components/schemas/DoorLink'}}}}
        default: {$ref: '#/components/responses/Refused'}
    get:
      operationId: listDoorLinks
      tags: [gates]
      summary: List the active door links, newest first.
      security: [{apiKey: [organiser]}]
      responses:
        '200': {description: 'The links.', content: {application/json: {schema: {type: object, additionalProperties: false, required: [links], properties: {links: {type: array, items: {$ref: '#/components/schemas/DoorLink'}}}}}}}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/door-links/{link}:
    parameters: [{$ref: '#/components/parameters/EventPath'}, {name: link, in: path, required: true, schema: {type: string}, description: A UUID., example: 0198f7f5-7f3c-7c52-9c1d-1b6d5f0c2a11}]
    delete:
      operationId: revokeDoorLink
      tags: [gates]
      summary: Revoke a door link.
      security: [{apiKey: [organiser]}]
      responses:
        '204': {description: 'Revoked.'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/door-links/{link}/qr:
    parameters: [{$ref: '#/components/parameters/EventPath'}, {name: link, in: path, required: true, schema: {type: string}, description: A UUID., example: 0198f7f5-7f3c-7c52-9c1d-1b6d5f0c2a11}]
    get:
      operationId: getDoorLinkQR
      tags: [gates]
      summary: Get a door link as a QR code.
      security: [{apiKey: [organiser]}]
      parameters: [{name: origin, in: query, required: true, description: The origin of the shop., schema: {type: string, maxLength: 300}, example: 'https://tickets.example'}]
      responses:
        '200': {description: The image., content: {image/svg+xml: {schema: {type: string}}}}
        default: {$ref: '#/components/responses/Refused'}

  /v1/door/:
    get:
      operationId: scannerPage
      tags: [gates]
      summary: Get the scanner page, which a door link opens.
      security: []
      parameters: [{$ref: '#/components/parameters/IfNoneMatch'}]
      responses:
        '200': {description: 'The page, with its script, styles and translations.', content: {text/html: {schema: {type: string}}}}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/door/worker.js:
    get:
      operationId: getScannerWorker
      tags: [gates]
      summary: Get the service worker that loads the scanner page without a network.
      security: []
      parameters: [{$ref: '#/components/parameters/IfNoneMatch'}]
      responses:
        '200': {description: 'The script.', content: {text/javascript: {schema: {type: string}}}}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/door/session:
    post:
      operationId: openDoorSession
      tags: [gates]
      summary: Exchange a door link's secret for a cookie.
      security: []
      requestBody: {required: true, content: {application/json: {schema: {type: object, additionalProperties: false, required: [secret], properties: {secret: {type: string, description: The part of the link after the hash sign.}}}}}}
      responses:
        '200': {description: 'The session. The response sets the HttpOnly cookie `door`.', content: {application/json: {schema: {$ref: '#/components/schemas/DoorSession'}}}}
        default: {$ref: '#/components/responses/Refused'}
    get:
      operationId: getDoorSession
      tags: [gates]
      summary: Get the event and gate of the cookie's door link.
      security: [{doorLink: []}]
      responses:
        '200': {description: 'The session.', content: {application/json: {schema: {$ref: '#/components/schemas/DoorSession'}}}}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: closeDoorSession
      tags: [gates]
      summary: Delete the cookie of a door link.
      security: []
      responses:
        '204': {description: 'Deleted.'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/door/tickets:
    get:
      operationId: listDoorTickets
      tags: [gates]
      summary: Download all tickets and who is inside, and then the changes.
      description: |
        Repeat at once while `more` is true, and then poll. Rows replace earlier ones and may repeat; no change is skipped.
      security: [{doorLink: []}]
      parameters: [{name: since, in: query, description: '`next` of the previous response. Omit it to start.', schema: {type: string}}]
      responses:
        '200': {description: 'A page of up to 5,000 tickets and seats.', content: {application/json: {schema: {$ref: '#/components/schemas/DoorTickets'}}}}
        default: {$ref: '#/components/responses/Refused'}

  /v1/door/scans:
    post:
      operationId: scanAtDoor
      tags: [gates]
      summary: Scan a ticket in or out, or upload offline scans.
      description: |
        A scan's `id` makes retries harmless. If an online scan times out and is then decided offline, upload it with the same `id`.
        Batches may arrive in any order. Every verdict has status 200.
      security: [{doorLink: []}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/DoorScans'}}}}
      responses:
        '200': {description: 'The verdict of an online scan, or the conflicts of a batch.', content: {application/json: {schema: {oneOf: [{$ref: '#/components/schemas/DoorVerdict'}, {$ref: '#/components/schemas/DoorUpload'}]}}}}
        default: {$ref: '#/components/responses/Refused'}

  /v1/door/scans/{scan}/undo:
    parameters: [{name: scan, in: path, required: true, schema: {type: string}, description: A UUID., example: 0198f7f5-7f3c-7c52-9c1d-1b6d5f0c2a11}]
    post:
      operationId: undoScan
      tags: [gates]
      summary: Undo an entry or exit.
      description: |
        Idempotent, permanent and recorded in the audit log.
      security: [{doorLink: []}]
      responses:
        '200': {description: 'The state of the seat afterwards.', content: {application/json: {schema: {$ref: '#/components/schemas/DoorUndo'}}}}
        default: {$ref: '#/components/responses/Refused'}

  /v1/door/lookups:
    post:
      operationId: lookUpAtDoor
      tags: [gates]
      summary: Find tickets by name or order number.
      description: |
        Matches whole words of a buyer's name, and the beginnings of words for guests and holders. Limited to one lookup a second, in bursts of 30.
        The audit log records the orders found. The result has no addresses and no codes.
      security: [{doorLink: []}]
      requestBody: {required: true, content: {application/json: {schema: {type: object, additionalProperties: false, required: [query], properties: {query: {type: string, maxLength: 100}}}}}}
      responses:
        '200': {description: 'Up to 50 tickets.', content: {application/json: {schema: {$ref: '#/components/schemas/DoorLookup'}}}}
        default: {$ref: '#/components/responses/Refused'}

  /v1/door/status:
    get:
      operationId: getDoorStatus
      tags: [gates]
      summary: Count who is inside, and list conflicts.
      security: [{doorLink: []}]
      responses:
        '200': {description: 'The counts. Above 2,000 tickets, they may be five seconds old.', content: {application/json: {schema: {$ref: '#/components/schemas/DoorStatus'}}}}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/door/tickets:
    parameters: [{$ref: '#/components/parameters/EventPath'}]
    get:
      operationId: listDoorTicketsWithKey
      tags: [gates]
      summary: Download all tickets and who is inside, and then the changes.
      description: |
        Like the operation under /v1/door, with an API key.
      security: [{apiKey: [gate]}]
      parameters: [{name: since, in: query, description: '`next` of the previous response. Omit it to start.', schema: {type: string}}]
      responses:
        '200': {description: 'A page of up to 5,000 tickets and seats.', content: {application/json: {schema: {$ref: '#/components/schemas/DoorTickets'}}}}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/door/scans:
    parameters: [{$ref: '#/components/parameters/EventPath'}]
    post:
      operationId: scanAtDoorWithKey
      tags: [gates]
      summary: Scan a ticket in or out, or upload offline scans.
      description: |
        Like the operation under /v1/door, with an API key.
      security: [{apiKey: [gate]}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/DoorScans'}}}}
      responses:
        '200': {description: 'The verdict of an online scan, or the conflicts of a batch.', content: {application/json: {schema: {oneOf: [{$ref: '#/components/schemas/DoorVerdict'}, {$ref: '#/components/schemas/DoorUpload'}]}}}}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/door/scans/{scan}/undo:
    parameters: [{$ref: '#/components/parameters/EventPath'}, {name: scan, in: path, required: true, schema: {type: string}, description: A UUID., example: 0198f7f5-7f3c-7c52-9c1d-1b6d5f0c2a11}]
    post:
      operationId: undoScanWithKey
      tags: [gates]
      summary: Undo an entry or exit.
      description: |
        Like the operation under /v1/door, with an API key.
      security: [{apiKey: [gate]}]
      responses:
        '200': {description: 'The state of the seat afterwards.', content: {application/json: {schema: {$ref: '#/components/schemas/DoorUndo'}}}}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/door/lookups:
    parameters: [{$ref: '#/components/parameters/EventPath'}]
    post:
      operationId: lookUpAtDoorWithKey
      tags: [gates]
      summary: Find tickets by name or order number.
      description: |
        Like the operation under /v1/door, with an API key.
      security: [{apiKey: [gate]}]
      requestBody: {required: true, content: {application/json: {schema: {type: object, additionalProperties: false, required: [query], properties: {query: {type: string, maxLength: 100}}}}}}
      responses:
        '200': {description: 'Up to 50 tickets.', content: {application/json: {schema: {$ref: '#/components/schemas/DoorLookup'}}}}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events/{ev}/door/status:
    parameters: [{$ref: '#/components/parameters/EventPath'}]
    get:
      operationId: getDoorStatusWithKey
      tags: [gates]
      summary: Count who is inside, and list conflicts.
      security: [{apiKey: [gate]}]
      parameters: [{name: rehearsal, in: query, description: Count the scans of rehearsal links instead., schema: {type: boolean}}]
      responses:
        '200': {description: 'The counts. Above 2,000 tickets, they may be five seconds old.', content: {application/json: {schema: {$ref: '#/components/schemas/DoorStatus'}}}}
        default: {$ref: '#/components/responses/Refused'}

  /v1/door/frames:
    post:
      operationId: readDoorFrame
      tags: [gates]
      summary: Decode the QR or Aztec code in a camera frame.
      description: |
        A frame has at most 256 KiB and 1,024 pixels a side. A link may send 30 a second. After 429 or 503, send a newer frame.
      security: [{doorLink: []}]
      requestBody: {required: true, content: {image/jpeg: {schema: {type: string, format: binary}}, image/png: {schema: {type: string, format: binary}}}}
      responses:
        '200': {description: 'The code, or an empty string.', content: {application/json: {schema: {type: object, additionalProperties: false, required: [code], properties: {code: {type: string}}}}}}
        default: {$ref: '#/components/responses/Refused'}

  /v1/webhooks/{provider}:
    parameters:
      - {name: provider, in: path, required: true, schema: {type: string, pattern: '^[a-z][a-z0-9_-]{0,31}$'}, example: sandbox}
    post:
      operationId: receiveWebhook
      tags: [orders]
      summary: Receive a payment provider's webhook.
      description: |
        Authenticated by the provider's signature over the raw body. Returns 204 once the event is recorded. Duplicates are recognized by the event's ID and
        ignored, so no Idempotency-Key is needed.
      requestBody:
        required: true
        content:
          application/json: {schema: {}}
      responses:
        '204': {description: Recorded.}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/openapi.yaml:
    get:
      operationId: getContract
      tags: [operation]
      summary: Get this OpenAPI document.
      parameters:
        - name: variant
          in: query
          description: |
            `typescript` selects the input for openapi-typescript. That generator makes a field with a default required, and merges a response's formats into a union.
            The variant therefore states the defaults of fields in their descriptions, and lists only JSON for a response that has it.
          schema: {type: string, enum: [typescript]}
      responses:
        '200':
          description: The document.
          content: {application/yaml: {schema: {type: string}}}
        default: {$ref: '#/components/responses/Refused'}

  /healthz:
    get:
      operationId: healthz
      tags: [operation]
      summary: Check that the process is alive.
      responses:
        '200':
          description: The process is alive.
          content: {application/json: {schema: {$ref: '#/components/schemas/Health'}}}
        default: {$ref: '#/components/responses/Refused'}

  /readyz:
    get:
      operationId: readyz
      tags: [operation]
      summary: Check that the node has a session and its share of the partitions.
      responses:
        '200':
          description: Ready.
          content: {application/json: {schema: {$ref: '#/components/schemas/Health'}}}
        '503':
          description: Not ready; `reasons` has the causes.
          headers: {Retry-After: {$ref: '#/components/headers/RetryAfter'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Health'}}}
        default: {$ref: '#/components/responses/Refused'}

  /metrics:
    get:
      operationId: metrics
      tags: [operation]
      summary: Get metrics in the Prometheus text format.
      responses:
        '200':
          description: The metrics.
          content: {text/plain: {schema: {type: string}}}
        default: {$ref: '#/components/responses/Refused'}

  /admin:
    get:
      operationId: adminPage
      tags: [operation]
      summary: Get the operator's page, which prompts for an API key and calls /admin/status.
      responses:
        '200':
          description: The page.
          content: {text/html: {schema: {type: string}}}
        default: {$ref: '#/components/responses/Refused'}

  /admin/status:
    get:
      operationId: adminStatus
      tags: [operation]
      summary: Get the status data of the operator's page.
      security: [{apiKey: [ops]}]
      responses:
        '200':
          description: The status of the cluster as this node sees it; for the key of an organiser, their events only.
          content: {application/json: {schema: {type: object}}}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Refused'}

  /admin/finance:
    get:
      operationId: financePage
      tags: [operation]
      summary: Get the finance page, which prompts for an API key with the scope finance.
      responses:
        '200':
          description: The page.
          content: {text/html: {schema: {type: string}}}
        default: {$ref: '#/components/responses/Refused'}

  /admin/events:
    get:
      operationId: eventsPage
      tags: [operation]
      summary: Get the organiser's page, which prompts for an API key with the scope organiser.
      responses:
        '200':
          description: The page.
          content: {text/html: {schema: {type: string}}}
        default: {$ref: '#/components/responses/Refused'}

  /admin/counter:
    get:
      operationId: counterPage
      tags: [operation]
      summary: Get the box office page, which prompts for an API key with the scope box_office.
      responses:
        '200':
          description: The page.
          content: {text/html: {schema: {type: string}}}
        default: {$ref: '#/components/responses/Refused'}

  /admin/orders:
    get:
      operationId: ordersPage
      tags: [operation]
      summary: Get the support page, which prompts for an API key with the scope support.
      responses:
        '200':
          description: The page.
          content: {text/html: {schema: {type: string}}}
        default: {$ref: '#/components/responses/Refused'}

  /admin/seller:
    get:
      operationId: sellerPage
      tags: [operation]
      summary: Get the page that edits the seller, which prompts for a key with the scope organiser.
      responses:
        '200':
          description: The page.
          content: {text/html: {schema: {type: string}}}
        default: {$ref: '#/components/responses/Refused'}

  /admin/keys:
    get:
      operationId: keysPage
      tags: [operation]
      summary: Get the page that manages API keys, which prompts for a key with the scope organiser.
      responses:
        '200':
          description: The page.
          content: {text/html: {schema: {type: string}}}
        default: {$ref: '#/components/responses/Refused'}

  /admin/finance/overview:
    get:
      operationId: financeOverview
      tags: [operation]
      summary: Get business days, discrepancies, clearing accounts, the trial balance and sales over time.
      security: [{apiKey: [finance]}]
      responses:
        '200':
          description: The data of the finance page, which may be a few seconds old. Amounts are in major units in tables, and in minor units in sales. An organiser's key gets only that organiser's events.
          content: {application/json: {schema: {type: object, required: [at, tables, sales, sales_width_s, exponents]}}}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Refused'}

  /admin/finance/detail:
    get:
      operationId: financeDetail
      tags: [operation]
      summary: Get the financial records of an order or payment, or a series of invoices.
      security: [{apiKey: [finance]}]
      parameters:
        - {name: of, in: query, required: true, schema: {type: string, minLength: 1, maxLength: 300}, description: "Any number that buyers see: of an order (with or without ord_, or its last 12 characters), a ticket, an invoice, or a provider's payment, charge, refund or dispute. Case and spaces are ignored. Also accepts the reference of an order or of an external or box office payment, an exact metadata value, series NAME and payment PROVIDER REF. If several objects match, the response has one table, `found`, that lists them.", example: be1aa0c6f2c4}
      responses:
        '200':
          description: Tables, as in the overview.
          content: {application/json: {schema: {type: object, required: [tables]}}}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        default: {$ref: '#/components/responses/Refused'}

  /admin/finance/exports/{kind}:
    get:
      operationId: financeExport
      tags: [operation]
      summary: Stream an export in the format of `stockd export`.
      security: [{apiKey: [finance]}]
      parameters:
        - {name: kind, in: path, required: true, schema: {type: string, enum: [transfers, movements, orders, invoices, invoice-taxes, settlement, journal, accounts, lines, tax, statement]}}
        - {name: format, in: query, schema: {type: string, enum: [csv, jsonl, xlsx], default: csv}}
        - {name: locale, in: query, schema: {type: string, maxLength: 35}, description: "For csv, the locale of the spreadsheet program that will open the file.", example: de-DE}
        - {name: from, in: query, schema: {type: string, format: date}, description: The first business day.}
        - {name: to, in: query, schema: {type: string, format: date}, description: 'The last business day, which is included.'}
        - {name: event, in: query, schema: {type: string}, description: 'Only this event, by slug or ID. Settlement lines belong to no event, so their export ignores it with a warning.'}
        - {name: organiser, in: query, schema: {type: string}, description: "Only this organiser's events. An organiser's key is always limited to its own."}
        - {name: period, in: query, schema: {type: string, enum: [day, month, quarter, year]}, description: 'For tax, the period of each row. Default: month.'}
      responses:
        '200':
          description: The rows. If the connection is aborted, the export is incomplete.
          content:
            text/csv: {schema: {type: string}}
            application/jsonl: {schema: {type: string}}
            application/vnd.openxmlformats-officedocument.spreadsheetml.sheet: {schema: {type: string, format: binary}}
        '400': {$ref: '#/components/responses/Refused'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        default: {$ref: '#/components/responses/Refused'}
    post:
      operationId: financeExportMapped
      tags: [operation]
      summary: Stream the journal in the caller's chart of accounts.
      description: |
        The body is an account mapping of at most 2 MB: a table with the columns `account`, `target` and, optionally, `target_name`. The export `accounts` is
        its template. An invalid row gets 422 with its line, and a mapping that lacks accounts of the journal gets 400 with their numbers. Nothing is stored,
        so the request needs no Idempotency-Key.
      security: [{apiKey: [finance]}]
      parameters:
        - {name: kind, in: path, required: true, schema: {type: string, enum: [journal]}}
        - {name: format, in: query, schema: {type: string, enum: [csv, jsonl, xlsx], default: csv}}
        - {name: locale, in: query, schema: {type: string, maxLength: 35}, description: "For csv, the locale of the spreadsheet program that will open the file.", example: de-DE}
        - {name: from, in: query, schema: {type: string, format: date}, description: The first business day.}
        - {name: to, in: query, schema: {type: string, format: date}, description: 'The last business day, which is included.'}
        - {name: event, in: query, schema: {type: string}, description: 'Only this event, by slug or ID.'}
        - {name: organiser, in: query, schema: {type: string}, description: "Only this organiser's events. An organiser's key is always limited to its own."}
      requestBody:
        required: true
        content:
          text/csv: {schema: {type: string}}
          application/vnd.openxmlformats-officedocument.spreadsheetml.sheet: {schema: {type: string, format: binary}}
      responses:
        '200':
          description: The rows. If the connection is aborted, the export is incomplete.
          content:
            text/csv: {schema: {type: string}}
            application/jsonl: {schema: {type: string}}
            application/vnd.openxmlformats-officedocument.spreadsheetml.sheet: {schema: {type: string, format: binary}}
        '400': {$ref: '#/components/responses/Refused'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        default: {$ref: '#/components/responses/Refused'}

  /admin/outbox/retry:
    post:
      operationId: retryCalls
      tags: [operation]
      summary: Retry dead outbox calls.
      description: |
        Calls to payment providers and to the stock are retried for about 40 minutes and then marked dead; /admin/status lists them. This operation makes them
        due immediately and resets their attempts. It is idempotent and needs no Idempotency-Key.
      security: [{apiKey: [ops]}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                id: {type: integer, minimum: 1, description: The ID of one call.}
                all: {type: boolean, description: Retry all dead calls.}
            example: {all: true}
      responses:
        '200':
          description: How many calls are due now.
          content: {application/json: {schema: {type: object, additionalProperties: false, required: [due], properties: {due: {type: integer}}}}}
        '400': {$ref: '#/components/responses/Malformed'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        default: {$ref: '#/components/responses/Refused'}

  /sandbox/pay/{payment}:
    parameters:
      - {name: payment, in: path, required: true, schema: {type: string, minLength: 1, maxLength: 100}}
      - {name: last, in: query, description: The page shows that this is the last attempt., schema: {type: string, enum: ['1']}}
    get:
      operationId: sandboxPage
      tags: [orders]
      summary: Get the sandbox provider's payment page.
      responses:
        '200':
          description: The page.
          content: {text/html: {schema: {type: string}}}
        '404': {description: No such payment.}
        default: {description: Any other error.}
    post:
      operationId: sandboxPay
      tags: [orders]
      summary: Simulate the outcome of a sandbox payment.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [action]
              properties: {action: {type: string, enum: [success, decline, slow, late, double, twice, lost, after-all, dispute, dispute-won, dispute-lost, send-refunds, refuse-refunds, fail-refunds]}}
            example: {action: success}
          application/x-www-form-urlencoded:
            schema:
              type: object
              required: [action]
              properties: {action: {type: string}}
      responses:
        '200': {description: Done.}
        '204': {description: Done.}
        '303': {description: Back to the shop.}
        '404': {description: No such payment.}
        default: {description: Any other error.}

components:
  securitySchemes:
    room:
      type: apiKey
      in: header
      name: Authorization
      description: '`WaitingRoom <pass>`: the pass of the event''s room.'
    doorLink: {type: apiKey, in: cookie, name: door, description: Set by `POST /v1/door/session`.}
    edge:
      type: apiKey
      in: header
      name: X-Wr-Pass
      description: The pass, as the edge hands it on, or as a shop sends it beside its API key. Checked here again.
    apiKey:
      type: http
      scheme: bearer
      description: '`Bearer <key>`. Scopes: `ops` (everything), `organiser` (events with all that belongs to them, without the books), `box_office` (sells, prints, refunds), `support` (finds orders, makes links to them, refunds), `sell` (for shops: holds, external payments and their orders), `gate` (checking tickets in), `finance` (reads the books). `organiser` has all of `box_office` and `gate`; `box_office` has all of `support` and `sell`. A key may be for the events of one organiser only, and may end.'
    holdToken:
      type: apiKey
      in: header
      name: X-Hold-Token
      description: |
        From the answer that made the hold; also the HttpOnly cookie `hold_<uuid>`. It ends with the hold, or, when the
        seats were bought, when that of the order does.
    orderToken:
      type: apiKey
      in: header
      name: X-Order-Token
      description: |
        From the answer that opened the order; also the HttpOnly cookie `order_<uuid>`. It ends some time after the event
        (410, access-ended): 400 days, unless `keep_access` says otherwise. Then a link from whoever sold the tickets
        opens the order. An API key that did not open the order receives a token that ends when the key is revoked or
        expires (403); its use is audited.
    ticketToken:
      type: apiKey
      in: header
      name: X-Ticket-Token
      description: |
        Of a ticket that changed hands, from the answer that gave it; also the HttpOnly cookie `tkt_<uuid>`. The token of
        its order does not open it any more. It ends when that of the order does. A token that an API key obtained without
        the holder's own token ends when the key is revoked or expires.

  parameters:
    Preview: {name: preview, in: query, description: The token in a preview's path. It gives access to a draft., schema: {type: string}}
    SheetFormat: {name: format, in: query, description: 'csv and xlsx are files for spreadsheets, with amounts in major units.', schema: {type: string, enum: [json, csv, xlsx], default: json}}
    SheetLocale: {name: locale, in: query, description: 'Of csv: the setting of the spreadsheet that opens it, as de-DE.', schema: {type: string}}
    OrderWait:
      name: wait_s
      in: query
      description: |
        Makes the request a long poll. While the order is paying, paid or stuck, the response waits up to this many seconds for another state, or for an
        offer of other seats. The status 200 and the headers are sent before the wait, so read the state from the body. A busy or stopping node may respond
        earlier; pause before you repeat the request.
      schema: {type: integer, minimum: 0, maximum: 20}
    KeylessDryRun:
      name: dry_run
      in: query
      description: Check and answer, and change nothing. It may go without an Idempotency-Key; a node of an earlier version then refuses it.
      schema: {type: boolean}
    IdempotencyKey:
      name: Idempotency-Key
      in: header
      required: true
      description: Names this request for ever; use a fresh random UUID for each thing that a person wants, and the same one for each repetition.
      schema: {type: string, minLength: 8, maxLength: 200, pattern: '^[!-~]+$'}
      example: 0198f7f5-7f3c-7c52-9c1d-1b6d5f0c2a11
    IfNoneMatch:
      {name: If-None-Match, in: header, description: ETags that the client has., schema: {type: string}}
    Direct:
      name: X-Stockd-Direct
      in: header
      description: '`1`: the client picks owners by itself and wants 421 from a wrong node. Others are forwarded.'
      schema: {type: string, enum: ['1']}
    SaleCode:
      name: X-Sale-Code
      in: header
      description: A sale code of the event. One that is not good now is refused as code-refused. No cache keeps the answer.
      schema: {type: string}
    AccountToken:
      name: X-Account-Token
      in: header
      description: |
        A JWT (RFC 7519) in which the organiser's site says who is logged in there: `sub` is the account, `aud` and, where it is configured, `iss` are as with the nodes, `exp` is
        needed and has not come, `kid` names the key where the site has several; signed with EdDSA (Ed25519), ES256, RS256 or HS256. `buyer.account`, when sent too, has to be
        the same.
      schema: {type: string, minLength: 1, maxLength: 8192}
    EventPath:
      {name: ev, in: path, required: true, description: "The event's id or its slug.", schema: {type: string, minLength: 1, maxLength: 64}, example: demo}
    HoldPath:
      {name: id, in: path, required: true, schema: {$ref: '#/components/schemas/HoldID'}}
    OrderPath:
      {name: id, in: path, required: true, schema: {$ref: '#/components/schemas/OrderID'}}
    TicketPath:
      {name: ticket, in: path, required: true, schema: {$ref: '#/components/schemas/TicketID'}}

    Symbology:
      {name: code, in: query, description: How codes are drawn., schema: {type: string, enum: [qr, aztec], default: qr}}
    PrintLanguage:
      {name: lang, in: query, description: 'The language of what is printed: en, de, fr, es, it, pt, nl, pl, ja or ar. Without one of these, `Accept-Language` decides, and then English.', schema: {type: string}, example: de}
    DocumentQuery:
      {name: document, in: query, description: 'Print only the invoice or credit note with this number. Later refunds do not change it.', schema: {type: string}}
    TimeZoneQuery:
      {name: tz, in: query, description: 'Another time zone than that of the venue, for the times that are printed: a name of the IANA database.', schema: {type: string, maxLength: 64}, example: Europe/Berlin}

  headers:
    CacheControl: {description: How long the answer may be kept., schema: {type: string}}
    ETag: {description: The version of what was answered., schema: {type: string}}
    IdempotencyReplayed: {description: '`true` when the key had done its work before.', schema: {type: string, enum: ['true']}}
    Location: {description: Where it is., schema: {type: string}}
    RetryAfter: {description: Whole seconds to wait., schema: {type: string, pattern: '^[0-9]+$'}}
    RetryAfterMs: {description: Milliseconds to wait., schema: {type: string, pattern: '^[0-9]+$'}}
    SetCookie: {description: The token for browsers., schema: {type: string}}
    Owner: {description: The API address of the node that owns it., schema: {type: string}}
    Warning: {description: 'A probable mistake in the request, such as an unknown query parameter. Any response may have it.', schema: {type: string}}
    Epoch: {description: The epoch of that ownership., schema: {type: string, pattern: '^[0-9]+$'}}

  responses:
    NotModified: {description: The client has it already., headers: {ETag: {$ref: '#/components/headers/ETag'}}}
    Refused:
      description: Refused; `type` says why.
      headers: {Retry-After: {$ref: '#/components/headers/RetryAfter'}}
      content: {application/problem+json: {schema: {$ref: '#/components/schemas/Problem'}}}
    Malformed:
      description: malformed, invalid, key-missing.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          example: {type: /problems/key-missing, title: The request needs an Idempotency-Key, status: 400}
    Unauthorized:
      description: unauthorized.
      content: {application/problem+json: {schema: {$ref: '#/components/schemas/Problem'}}}
    AccountRefused:
      description: 'account-token: `reason` says what is wrong with X-Account-Token; unauthorized: the API key is not known.'
      headers: {WWW-Authenticate: {description: 'X-Account-Token, or Bearer.', schema: {type: string}}}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          example: {type: /problems/account-token, title: The account token is missing or invalid, status: 401, reason: expired, detail: The token has expired. Get a fresh one from the site.}
    Forbidden:
      description: admission-required, hold-not-yours, forbidden.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          example: {type: /problems/admission-required, title: A waiting room pass is required, status: 403, detail: The pass has expired., join: /.wr/v1/demo/join}
    NotFound:
      description: not-found.
      content: {application/problem+json: {schema: {$ref: '#/components/schemas/Problem'}}}
    Conflict:
      description: |
        seat-taken, all-held, sold-out, not-enough, not-together, would-orphan, limit-reached, illegal-transition, not-on-sale, slug-taken, name-taken, ticket-refused, name-missing, mail-refused, invoice-issued, consent-required, reference-taken, outcome-conflict, till-entry-rejected, upgrade-pending; key-in-flight (with Retry-After).
      headers: {Retry-After: {$ref: '#/components/headers/RetryAfter'}, X-Stockd-Retry-After-Ms: {$ref: '#/components/headers/RetryAfterMs'}}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          examples:
            taken: {value: {type: /problems/seat-taken, title: A seat is no longer free, status: 409, conflicts: [N-12-7], alternatives: [N-12-3]}}
            early: {value: {type: /problems/not-on-sale, title: The event is not on sale, status: 409, state: on_sale, opens_at: '2026-12-01T09:00:00Z', opens_in_s: 3600}}
            over: {value: {type: /problems/not-on-sale, title: The event is not on sale, status: 409, state: closed, sales_until: '2026-12-24T19:00:00Z'}}
            limit: {value: {type: /problems/limit-reached, title: The purchase limit is reached, status: 409, dimension: tid, limit: 6, used: 4, detail: 'You have 4 of at most 6. Held and sold tickets, and those being paid for, count together.'}}
    Gone:
      description: |
        hold-expired; access-ended: the event was long ago, and the tokens of its orders and tickets have ended.
      content: {application/problem+json: {schema: {$ref: '#/components/schemas/Problem'}}}
    StaleVersion:
      description: stale-version. It has changed since; read it again.
      content: {application/problem+json: {schema: {$ref: '#/components/schemas/Problem'}}}
    PreconditionRequired:
      description: precondition-required. Send If-Match.
      content: {application/problem+json: {schema: {$ref: '#/components/schemas/Problem'}}}
    Misdirected:
      description: wrong-node. Only for direct clients.
      headers: {X-Stockd-Owner: {$ref: '#/components/headers/Owner'}, X-Stockd-Epoch: {$ref: '#/components/headers/Epoch'}}
      content: {application/problem+json: {schema: {$ref: '#/components/schemas/Problem'}}}
    Unprocessable:
      description: invalid (unknown seat, type, category and the like), key-reused.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          example: {type: /problems/invalid, title: The request is not valid, status: 422, errors: [{pointer: /items/0/seat, detail: There is no seat N-99-1.}]}
    Unavailable:
      description: segment-moving, ledger-unavailable, ledger-halted, overloaded, limit-busy. Repeat with the same key.
      headers: {Retry-After: {$ref: '#/components/headers/RetryAfter'}, X-Stockd-Retry-After-Ms: {$ref: '#/components/headers/RetryAfterMs'}}
      content: {application/problem+json: {schema: {$ref: '#/components/schemas/Problem'}}}

  examples:
    Hold:
      value:
        id: hold_05a0f7f5-7f3c-8c52-9c1d-1b6d5f0c2a11
        token: sh1.1.eyJ.mac
        event: evt_0198f7f5-7f3c-7c52-9c1d-1b6d5f0c2a11
        state: held
        expires_at: '2026-12-01T09:10:00Z'
        expires_in_s: 600
        max_expires_at: '2026-12-01T09:20:00Z'
        max_expires_in_s: 1200
        together: true
        substituted: false
        rung: 1
        sequence: 88123
        items:
          - {seat: N-12-7, section: N, section_name: North stand, row: "12", number: "7", category: A, type: adult, price: {face: 8500, fee: 350, tax: 0, currency: EUR}}
    Order:
      value:
        id: ord_05a0f7f5-7f3c-8c52-9c1d-1b6d5f0c2a11
        number: 1b6d5f0c2a11
        token: so1.1.eyJ.mac
        event: evt_0198f7f5-7f3c-7c52-9c1d-1b6d5f0c2a11
        hold: hold_05a0f7f5-7f3c-8c52-9c1d-1b6d5f0c2a11
        state: pending_payment
        version: 1
        attempt: 0
        total: 8850
        currency: EUR
        lines: [{seat: N-12-7, section: N, section_name: North stand, row: "12", number: "7", category: A, type: adult, price: {face: 8500, fee: 350, tax: 0, currency: EUR}}]
        hold_until: '2026-12-01T09:10:00Z'
        hold_until_in_s: 540
        payments: []
    Payment:
      value: {id: pay_0198f7f5-7f3c-7c52-9c1d-1b6d5f0c2a11, provider: sandbox, state: created, attempt: 1, pay_url: /sandbox/pay/pay_0198f7f5-7f3c-7c52-9c1d-1b6d5f0c2a11}

  schemas:
    KeyRole: {type: string, enum: [ops, organiser, box_office, support, sell, gate, finance]}
    NewKey:
      type: object
      additionalProperties: false
      required: [name, person, roles]
      properties:
        name: {type: string, minLength: 1, maxLength: 100, description: "What the key is for. No other key has, or had, this name."}
        person: {type: string, minLength: 1, maxLength: 100, description: Whose key it is. The audit log names them.}
        roles: {type: array, minItems: 1, uniqueItems: true, items: {$ref: '#/components/schemas/KeyRole'}}
        organiser: {type: string, pattern: '^[a-z0-9][a-z0-9-]{0,62}$', description: "Keeps the key to the events of this organiser. Default: that of the key that makes it."}
        ends_at: {type: string, format: date-time, description: "Default: when the key that makes it ends."}
      example: {name: counter-1, person: Grace Hopper, roles: [box_office], organiser: arts, ends_at: '2027-06-30T22:00:00Z'}
    Key:
      type: object
      additionalProperties: false
      required: [name, person, roles, created_at, yours, revocable]
      properties:
        name: {type: string}
        person: {type: string}
        roles: {type: array, items: {$ref: '#/components/schemas/KeyRole'}}
        organiser: {type: string, description: "Missing: the key is good for all events."}
        created_at: {type: string, format: date-time}
        ends_at: {type: string, format: date-time}
        revoked_at: {type: string, format: date-time}
        yours: {type: boolean, description: It is the key of the request.}
        revocable: {type: boolean, description: The key of the request may revoke it.}
        key: {type: string, description: "The key itself, only in the answer that makes it."}
    RoomAccess:
      type: object
      additionalProperties: false
      required: [name, open_to, assigned, served]
      properties:
        name: {type: string}
        organiser: {type: string, description: The owner; missing for the operator.}
        open_to: {type: array, description: Other organisers that may attach events and issue codes with places., items: {type: string}}
        assigned: {type: boolean, description: The operator has confirmed the owner.}
        served: {type: boolean, description: An edge has shared the room with the nodes.}
        warnings: {type: array, description: 'For the operator: current events whose organiser has no access.', items: {type: string}}
    Keys:
      type: object
      additionalProperties: false
      required: [keys, roles]
      properties:
        keys: {type: array, items: {$ref: '#/components/schemas/Key'}}
        roles: {type: array, items: {$ref: '#/components/schemas/KeyRole'}, description: Those that the key of the request may give.}
        organiser: {type: string, description: "The only one for which it may make keys. Missing: any."}
    EventID: {type: string, pattern: '^evt_[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$'}
    HoldID: {type: string, pattern: '^hold_[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$'}
    OrderID: {type: string, pattern: '^ord_[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$'}
    TicketID: {type: string, pattern: '^tkt_[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$'}
    PaymentID: {type: string, pattern: '^pay_[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$'}
    ChartID: {type: string, pattern: '^cht_[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$'}
    Time: {type: string, format: date-time}
    Seconds: {type: integer, minimum: 0}
    Amount: {type: integer, description: In minor units of the currency., minimum: 0, maximum: 1000000000000}
    Currency: {type: string, pattern: '^[A-Z]{3}$'}
    Name: {type: string, minLength: 1, maxLength: 200}
    TimeZone: {type: string, description: 'IANA name of the time zone at the venue. Missing: UTC.', example: Europe/Berlin}

    Chart:
      type: object
      additionalProperties: false
      required: [id, name, digest, seats, areas, sections, segments, categories, warnings]
      properties:
        id: {$ref: '#/components/schemas/ChartID'}
        name: {type: string}
        digest: {type: string, description: Hex SHA-256 of the chart.}
        chart: {type: object, description: 'With preview: the chart in the format ticketrush-chart/1.'}
        seats: {type: integer}
        areas: {type: integer}
        sections: {type: integer}
        segments: {type: integer}
        categories: {type: array, items: {type: string}}
        warnings: {type: array, items: {type: string}}

    NewEvent:
      type: object
      additionalProperties: false
      required: [slug, name, currency]
      if: {not: {required: [stock]}}
      then: {required: [starts_at, prices], if: {not: {required: [categories]}}, then: {required: [chart]}}
      properties:
        stock: {type: array, description: 'Creates a sale of goods, which has no chart, starts_at, ends_at, doors_at, types, access, days or prices.', minItems: 1, maxItems: 64, items: {$ref: '#/components/schemas/NewSKU'}}
        holds: {$ref: '#/components/schemas/WhoHolds'}
        external_invoices: {type: boolean, description: Whether externally paid orders get invoices.}
        external_mail: {type: boolean, description: Whether externally paid orders get mail. Never for goods.}
        categories: {type: array, description: 'For a dry run, in place of a chart that is not imported yet. The answer has no capacity.', maxItems: 64, items: {type: string}}
        slug: {type: string, pattern: '^[a-z0-9][a-z0-9-]{0,62}$'}
        name: {$ref: '#/components/schemas/Name'}
        chart: {$ref: '#/components/schemas/ChartID'}
        venue: {type: string, maxLength: 200}
        description: {type: string, description: Plain text., maxLength: 4000}
        doors_at: {description: When the doors open., $ref: '#/components/schemas/Time'}
        access: {$ref: '#/components/schemas/TypeAccess'}
        days: {$ref: '#/components/schemas/TypeDays'}
        starts_at: {$ref: '#/components/schemas/Time'}
        ends_at: {description: 'When it ends. Tickets are valid until then. Missing: for 24 hours after the start.', $ref: '#/components/schemas/Time'}
        time_zone: {$ref: '#/components/schemas/TimeZone'}
        opens_at: {description: 'Before this, holds are refused as not-on-sale. Missing: at once.', $ref: '#/components/schemas/Time'}
        sales_until: {description: 'From then on new holds are refused as not-on-sale, except for the box office. Missing: the start.', $ref: '#/components/schemas/Time'}
        currency: {$ref: '#/components/schemas/Currency'}
        room: {type: string, description: 'The waiting room whose pass is needed; empty for none. With an organiser''s key, it must be unused, its own or open to it (else 403).', pattern: '^([a-z0-9][a-z0-9-]{0,31})?$'}
        types: {type: array, description: 'Ticket types; the first is the default. Missing: ["adult"].', minItems: 1, maxItems: 32, items: {$ref: '#/components/schemas/Name'}}
        prices: {type: array, description: One for each category and type that is sold; each type has one at least. The places of a category without a price are not sold., minItems: 1, maxItems: 2048, items: {$ref: '#/components/schemas/NewPrice'}}
        hold_ttl_s: {type: integer, minimum: 10, maximum: 7200, default: 600}
        max_hold_ttl_s: {type: integer, description: 'The longest life of a hold with all extensions. Its payment adds five minutes at most.', minimum: 10, maximum: 86400, default: 1200}
        limits: {$ref: '#/components/schemas/Limits'}
        area_share: {type: integer, description: 'An area of more places is sold by several owners, up to 16, each with a share; outside it stays one area. As many as the area has keep it with one owner.', minimum: 1, maximum: 16777215, default: 512}
        refunds_until: {description: 'Until when buyers may ask for their money by themselves. Missing: never.', $ref: '#/components/schemas/Time'}
        organiser: {type: string, description: 'Whom the revenue is for once the event took place. Missing: the house.', pattern: '^[a-z0-9][a-z0-9-]{0,62}$'}
        open: {type: boolean, description: 'On sale from `opens_at`, without a further call.', default: false}
      example:
        slug: demo
        name: A night to remember
        chart: cht_0198f7f5-7f3c-7c52-9c1d-1b6d5f0c2a11
        venue: The Arena
        starts_at: '2026-12-24T19:00:00Z'
        currency: EUR
        room: demo
        types: [adult, child]
        prices: [{category: A, type: adult, face: 8500, fee: 350, tax: 0}, {category: A, type: child, face: 4500, fee: 350, tax: 0}]
        limits: {tid: 6}
        open: true

    WhoHolds: {type: string, description: 'Who may create holds. key: only API keys; the counts stay public. A new event has public.', enum: [public, key]}

    NewSKU:
      type: object
      additionalProperties: false
      required: [sku, quantity, face]
      properties:
        sku: {type: string, pattern: '^[A-Za-z0-9][A-Za-z0-9._/-]{0,63}$'}
        name: {type: string, description: 'Missing: the SKU.', maxLength: 64}
        quantity: {type: integer, minimum: 1, maximum: 1000000}
        face: {$ref: '#/components/schemas/NewAmount'}
        fee: {$ref: '#/components/schemas/NewAmount'}
        tax: {$ref: '#/components/schemas/NewAmount'}
        tax_rate: {$ref: '#/components/schemas/NewTaxRate'}
        fee_tax_rate: {$ref: '#/components/schemas/NewTaxRate'}
        fee_tax: {$ref: '#/components/schemas/NewAmount'}
        tax_included: {type: boolean, description: 'face and fee are gross amounts, unless the price is sent as a response has it, with tax and fee_tax. A new price has false.'}

    SKU:
      type: object
      additionalProperties: false
      required: [sku, name, quantity, face, fee, tax]
      properties:
        sku: {type: string}
        name: {type: string}
        quantity: {type: integer, description: Including held and sold units.}
        face: {$ref: '#/components/schemas/Amount'}
        fee: {$ref: '#/components/schemas/Amount'}
        tax: {$ref: '#/components/schemas/Amount'}
        tax_rate: {$ref: '#/components/schemas/TaxRate'}
        fee_tax_rate: {$ref: '#/components/schemas/TaxRate'}
        fee_tax: {type: integer, format: int64, minimum: 0, description: 'With tax rates: the part of tax that is on the fee.'}
        tax_included: {type: boolean, description: 'With tax rates: the organiser has set gross amounts. face and fee are net either way.'}

    NewPrice:
      type: object
      additionalProperties: false
      required: [face]
      if: {not: {required: [sku]}}
      then: {required: [category, type]}
      properties:
        sku: {type: string, description: 'In a sale of goods, in place of category and type.'}
        category: {$ref: '#/components/schemas/Name'}
        type: {$ref: '#/components/schemas/Name'}
        face: {$ref: '#/components/schemas/NewAmount'}
        fee: {$ref: '#/components/schemas/NewAmount'}
        tax: {$ref: '#/components/schemas/NewAmount'}
        tax_rate: {$ref: '#/components/schemas/NewTaxRate'}
        fee_tax_rate: {$ref: '#/components/schemas/NewTaxRate'}
        fee_tax: {$ref: '#/components/schemas/NewAmount'}
        tax_included: {type: boolean, description: 'face and fee are gross amounts, unless the price is sent as a response has it, with tax and fee_tax. A new price has false.'}

    NewAmount:
      description: |
        A number is in minor units and whole. A string is in major units, with a point and all decimals of the currency: 5000 and "50.00" are both 50.00 EUR.
        Anything else is refused.
      oneOf:
        - {$ref: '#/components/schemas/Amount'}
        - {type: string, pattern: '^[0-9]+(\.[0-9]{2,3})?$', example: '50.00'}

    NewTaxRate:
      description: |
        A percentage from 0 to 100 with at most three decimals: 19, 7.5, "7,5" or "19 %". The tax is computed from it; a tax other than 0 must agree.
        fee_tax_rate defaults to tax_rate. In a change, an omitted rate stays, and an empty string removes it.
      oneOf:
        - {$ref: '#/components/schemas/TaxRate'}
        - {type: string, example: '19 %'}

    TaxRate: {type: number, description: 'A percentage. A price that has only a tax amount has no rate.', minimum: 0, maximum: 100, example: 19}

    PriceRow:
      type: object
      additionalProperties: false
      required: [category, type, face]
      properties:
        category: {$ref: '#/components/schemas/Name'}
        type: {$ref: '#/components/schemas/Name'}
        face: {$ref: '#/components/schemas/Amount'}
        fee: {$ref: '#/components/schemas/Amount'}
        tax: {$ref: '#/components/schemas/Amount'}
        list_face: {description: 'The face before the discount of a sale code. Omitted if 0, or without a discount.', $ref: '#/components/schemas/Amount'}
        list_fee: {description: 'The fee before the discount of a sale code. Omitted if 0, or without a discount.', $ref: '#/components/schemas/Amount'}
        list_tax: {description: 'The tax before the discount of a sale code. Omitted if 0, or without a discount.', $ref: '#/components/schemas/Amount'}
        tax_rate: {$ref: '#/components/schemas/TaxRate'}
        fee_tax_rate: {$ref: '#/components/schemas/TaxRate'}
        fee_tax: {type: integer, format: int64, minimum: 0, description: 'With tax rates: the part of tax that is on the fee.'}
        tax_included: {type: boolean, description: 'With tax rates: the organiser has set gross amounts. face and fee are net either way.'}

    Limits:
      type: object
      description: |
        The most tickets per visitor, account and document that are held, being paid and bought; 0 is no limit. With a limit per document tickets are sold by name.
        While `tid` is 0, the limit per account also counts per visitor. Transfers do not count.
        A new event with a room gets `tid: 8` unless it sets `tid`, or only `account`.
        When an event is sent again, a limit that is left out stays as it is. Answers have all three.
      additionalProperties: false
      properties:
        tid: {type: integer, minimum: 0, maximum: 1000000}
        account: {type: integer, minimum: 0, maximum: 1000000}
        document: {type: integer, minimum: 0, maximum: 1000000}

    EventState: {type: string, enum: [draft, on_sale, paused, closed]}

    EventChange:
      type: object
      additionalProperties: false
      minProperties: 1
      properties:
        state: {type: string, enum: [on_sale, paused, closed]}
        holds: {$ref: '#/components/schemas/WhoHolds'}
        external_invoices: {type: boolean, description: Whether externally paid orders get invoices.}
        external_mail: {type: boolean, description: Whether externally paid orders get mail. Never for goods.}
        time_zone: {$ref: '#/components/schemas/TimeZone'}
        ends_at: {description: Tickets are valid until then., $ref: '#/components/schemas/Time'}
        sales_until: {description: From then on only the box office makes new holds., $ref: '#/components/schemas/Time'}
        name: {$ref: '#/components/schemas/Name'}
        venue: {type: string, maxLength: 200}
        description: {type: string, description: Plain text., maxLength: 4000}
        picture: {type: string, description: 'A JPEG, PNG or WebP file of at most 1 MB, 16,384 pixels per side and 50 million pixels, as a data URL: data:image/png;base64,…. Empty: none.'}
        doors_at: {type: string, description: 'A time before the start; it moves with the start. Empty: none.'}
        opens_at: {type: string, description: 'A time. Empty: at once.'}
        refunds_until: {type: string, description: 'A time. Empty: never.'}
        types: {type: array, description: Ticket types to add; each needs a price. Those that the event has stay., maxItems: 32, items: {$ref: '#/components/schemas/Name'}}
        access: {$ref: '#/components/schemas/TypeAccess'}
        days: {$ref: '#/components/schemas/TypeDays'}
        prices: {type: array, description: 'Prices to set or add; the others stay. So does a fee or tax that is left out.', maxItems: 2048, items: {$ref: '#/components/schemas/NewPrice'}}
        remove_prices:
          type: array
          description: Each category and each type keeps one price at least.
          items: {type: object, additionalProperties: false, required: [category, type], properties: {category: {$ref: '#/components/schemas/Name'}, type: {$ref: '#/components/schemas/Name'}}}
        limits: {$ref: '#/components/schemas/Limits'}
        hold_ttl_s: {type: integer, minimum: 10, maximum: 7200}
        max_hold_ttl_s: {type: integer, minimum: 10, maximum: 86400}
        reason: {type: string, description: For the list of changes., maxLength: 500}
      example: {state: paused}

    TypeDays:
      type: object
      description: 'By ticket type, the local dates on which it is valid, each from 06:00 to 06:00. A type without dates is valid throughout. In a change, omitted types keep their dates, and an empty list removes them. A postponement moves them with the start.'
      maxProperties: 32
      additionalProperties: {type: array, maxItems: 62, items: {type: string, format: date}}
    TypeAccess:
      type: array
      description: Who sees and buys a ticket type. A type begins as open to everybody.
      items:
        type: object
        additionalProperties: false
        required: [type, access]
        properties:
          type: {$ref: '#/components/schemas/Name'}
          access: {type: string, enum: [everybody, code, key, nobody]}

    Differences:
      type: array
      items:
        type: object
        additionalProperties: false
        required: [member, from, to]
        properties:
          member: {type: string, example: prices/A/adult}
          from: {type: string, description: 'For people. Empty: there was none.'}
          to: {type: string}
          by: {type: string, description: 'stale-version: who changed it.'}

    CodeTerms:
      type: object
      description: What each code of a batch is good for.
      additionalProperties: false
      properties:
        uses: {type: integer, description: 'Tickets for each code that are held, being paid and bought; 0 is no limit.', minimum: 0, maximum: 1000000, default: 1}
        per_buyer: {type: integer, description: Tickets for each visitor and account with all codes of the batch; 0 is no limit., minimum: 0, maximum: 1000000}
        valid_from: {$ref: '#/components/schemas/Time'}
        valid_until: {$ref: '#/components/schemas/Time'}
        allocations: {type: array, description: Allocations with the access code that it opens., items: {type: string}}
        types: {type: array, description: Ticket types with the access code that it opens., items: {type: string}}
        presale: {type: boolean, description: It buys before the event's opens_at.}
        places: {type: integer, description: So many people get a place before the line with each code., minimum: 0, maximum: 255}
        discount:
          type: object
          description: Either percent or amount, off the face value of each ticket.
          additionalProperties: false
          properties:
            percent: {type: integer, minimum: 1, maximum: 100}
            amount: {$ref: '#/components/schemas/NewAmount'}
            types: {type: array, description: 'The ticket types that it lowers. Missing: all.', items: {type: string}}

    NewCodes:
      type: object
      additionalProperties: false
      required: [name, terms]
      properties:
        name: {type: string, pattern: '^[a-z0-9][a-z0-9-]{0,62}$'}
        count: {type: integer, description: So many random codes., minimum: 1, maximum: 50000}
        codes: {type: array, description: 'In place of count: your own, of 10 to 40 letters A to Z and digits.', maxItems: 50000, items: {type: string}}
        terms: {$ref: '#/components/schemas/CodeTerms'}
        reason: {type: string, description: For the list of changes., maxLength: 500}
      example: {name: members, count: 500, terms: {uses: 2, types: [member], discount: {percent: 10}}}

    CodeBatch:
      type: object
      additionalProperties: false
      required: [name, terms, count, used, revoked, created_at]
      properties:
        name: {type: string}
        terms: {$ref: '#/components/schemas/CodeTerms'}
        count: {type: integer}
        used: {type: integer, description: 'Tickets that are held, being paid and bought with its codes.'}
        revoked: {type: integer, description: How many of its codes.}
        created_at: {$ref: '#/components/schemas/Time'}
        warnings: {type: array, items: {type: string}}
        codes:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [code, used]
            properties: {code: {type: string}, used: {type: integer}, revoked_at: {$ref: '#/components/schemas/Time'}}

    NewCancellation:
      type: object
      additionalProperties: false
      required: [reason]
      properties: {reason: {type: string, minLength: 1, maxLength: 200, description: For buyers and finance.}}
      example: {reason: The artist is ill}

    Till:
      type: object
      additionalProperties: false
      required: [day, from, until, reconciled, rows]
      properties:
        day: {type: string, format: date}
        from: {type: string, format: date-time}
        until: {type: string, format: date-time}
        reconciled: {type: boolean, description: The ledger has posted each sale and refund with its amount. A refund takes a moment.}
        rows:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [person, method, currency, tickets, returned, taken, refunded, net, posted, waived]
            properties:
              person: {type: string, description: Empty for the refunds of a cancelled event.}
              method: {type: string, enum: [cash, card, invoice, free]}
              currency: {type: string}
              tickets: {type: integer}
              returned: {type: integer, description: Tickets that were taken back.}
              taken: {type: integer, format: int64, description: 'In minor units, like all amounts.'}
              refunded: {type: integer, format: int64}
              net: {type: integer, format: int64, description: Taken less refunded.}
              posted: {type: integer, format: int64, description: 'The sum of their postings on the account 1100:desk.'}
              waived: {type: integer, format: int64, description: What free tickets would have cost.}
              at: {type: string, format: date-time, description: 'By order, like the following.'}
              event: {type: string, description: The slug.}
              order: {type: string}
              number: {type: string, description: The order's short number.}
              reference: {type: string}
        bank:
          type: object
          description: The takings that have not reached the bank. Present if the report covers all staff and events, unless it is by order.
          additionalProperties: false
          required: [balances, entries]
          properties:
            balances:
              type: array
              items:
                type: object
                additionalProperties: false
                required: [method, currency, opening, net, banked, closing]
                properties:
                  method: {type: string, enum: [cash, card, invoice]}
                  currency: {type: string}
                  opening: {type: integer, format: int64, description: The balance at the start of the day.}
                  net: {type: integer, format: int64, description: The day's sales minus its refunds.}
                  banked: {type: integer, format: int64, description: The day's deposits or invoice payments.}
                  closing: {type: integer, format: int64, description: 'The cash on hand, the card payments to be paid out, or the open invoices.'}
            entries: {type: array, items: {$ref: '#/components/schemas/TillEntry'}}

    TillEntry:
      type: object
      description: A deposit, an invoice payment, or the reversal of one.
      additionalProperties: false
      required: [id, at, method, amount, currency, reference, person]
      properties:
        id: {type: string}
        at: {type: string, format: date-time}
        method: {type: string, enum: [cash, card, invoice]}
        amount: {type: integer, format: int64, description: In minor units. Negative if it reduces the bank balance.}
        currency: {type: string}
        reference: {type: string}
        person: {type: string, description: The staff member who recorded it.}
        order: {type: string, description: The order of an invoice payment.}
        reverses: {type: string, description: The entry that this one cancels.}

    OpenInvoices:
      type: object
      additionalProperties: false
      required: [rows]
      properties:
        rows:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [order, number, event, sold_at, reference, currency, total, refunded, paid, owed]
            properties:
              order: {type: string}
              number: {type: string, description: The order's short number.}
              event: {type: string, description: The slug.}
              sold_at: {type: string, format: date-time}
              reference: {type: string, description: The reference that was entered at the counter.}
              currency: {type: string}
              total: {type: integer, format: int64, description: 'In minor units, like all amounts.'}
              refunded: {type: integer, format: int64}
              paid: {type: integer, format: int64}
              owed: {type: integer, format: int64, description: Total minus refunded minus paid. Negative if the buyer is due a repayment.}

    NewGuests:
      type: object
      additionalProperties: false
      required: [guests]
      properties:
        guests:
          type: array
          minItems: 1
          maxItems: 2000
          items:
            type: object
            additionalProperties: false
            required: [name]
            properties:
              name: {type: string, maxLength: 200}
              email: {type: string}
              tickets: {type: integer, minimum: 1, maximum: 64, description: 'Default: 1, or the number of seats.'}
              type: {type: string}
              category: {type: string}
              section: {type: string, description: 'A section or a standing area, by id or name.'}
              seats: {type: array, items: {type: string}, description: 'Default: the best that are free.'}
              note: {type: string, maxLength: 200, description: For the door.}
      example: {guests: [{name: Ada Lovelace, email: ada@example.org, tickets: 2}]}

    Guests:
      type: object
      additionalProperties: false
      required: [event, tickets, guests]
      properties:
        event: {$ref: '#/components/schemas/EventID'}
        dry_run: {type: boolean}
        tickets: {type: integer}
        warnings: {type: array, items: {type: string}}
        guests:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [name, tickets, type, places, arrived]
            properties:
              name: {type: string, description: Empty once it is erased.}
              email: {type: string}
              note: {type: string}
              tickets: {type: integer}
              type: {type: string}
              places: {type: array, items: {type: string}, description: 'Of a dry run: named seats, else sections.'}
              arrived: {type: integer, description: 'How many of the tickets were checked in. During one of the days of their type, only that day counts.'}
              waiting: {type: array, items: {type: string}, description: The ids of the other tickets. Send one as a scan to check a guest in by name.}
              order: {type: string, description: Missing in a dry run.}
              link: {type: string, description: Opens the order and its tickets. Send it to the guest.}
              pdf: {type: string, description: 'The path of the tickets, for an API key.'}

    Report:
      type: object
      additionalProperties: false
      required: [event, by, currency, rows]
      properties:
        event: {$ref: '#/components/schemas/EventID'}
        by: {type: string, enum: [status, category, type, allocation, hour, section, segment]}
        currency: {type: string}
        rows:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [key, seats, held, paying, sold, amount]
            properties:
              key: {type: string, description: 'By hour: its beginning at the venue, as 2027-05-01T20:00:00+02:00.'}
              name: {type: string, description: 'Of a segment.'}
              seats: {type: integer, format: int64, description: 'By status: how many are so. By allocation, section and segment: the capacity. Else: those that are held, being paid or sold.'}
              held: {type: integer, format: int64}
              paying: {type: integer, format: int64}
              sold: {type: integer, format: int64}
              amount: {type: integer, format: int64, description: 'What the sold ones cost, in minor units: face, fee and tax.'}
              paid: {type: integer, format: int64, description: Sold tickets whose price is above 0.}
              average: {type: integer, format: int64, description: 'The average price of the paid tickets, rounded half up; 0 if there are none.'}
              complimentary: {type: integer, format: int64, description: Sold tickets whose price is 0.}
              complimentary_value: {type: integer, format: int64, description: What the complimentary tickets would have cost.}
              discounted: {type: integer, format: int64, description: Paid tickets that had a discount.}
              discount: {type: integer, format: int64, description: The sum of their discounts.}

    Change:
      type: object
      additionalProperties: false
      required: [id, at, actor, key, action, subject]
      properties:
        id: {type: integer, format: int64}
        at: {$ref: '#/components/schemas/Time'}
        actor: {type: string, description: 'The person that the key was given to.'}
        key: {type: string, description: The name of the key.}
        action: {type: string, example: event.change}
        subject: {type: string, description: 'The event, hold, order or ticket.', example: evt_0198f7f5-7f3c-7c52-9c1d-1b6d5f0c2a11}
        detail: {type: string}
        address: {type: string, description: 'From where, as far as it is known.'}

    Cancellation:
      type: object
      additionalProperties: false
      required: [event, reason, actor, begun_at, open, refunds, sent, failed, amount, amount_sent, currency]
      properties:
        event: {$ref: '#/components/schemas/EventID'}
        reason: {type: string}
        actor: {type: string, description: The API key that asked for it.}
        begun_at: {type: string, format: date-time}
        finished_at: {type: string, format: date-time, description: 'From when on nothing of the event is paid for, or may still be.'}
        open: {type: integer, format: int64, description: 'Orders that are paid, or may still be, or whose money is on its way.'}
        refunds: {type: integer, format: int64, description: Refunds that were decided.}
        sent: {type: integer, format: int64, description: 'Refunds that were sent or settled by other means, including those in box_office.'}
        failed: {type: integer, format: int64, description: 'Refunds that a payment provider could not send. They are retried, except the rejected ones.'}
        rejected: {type: integer, format: int64, description: 'The failed refunds that were rejected permanently, and must be paid by other means. Missing: none.'}
        amount: {type: integer, format: int64, description: 'What was decided, in minor units of currency.'}
        amount_sent: {type: integer, format: int64}
        external: {type: integer, format: int64, description: 'Refunds of external payments that the shop has not reported as sent, including those from before the cancellation. Missing: none.'}
        amount_external: {type: integer, format: int64, description: The amount that the shop must still pay back.}
        open_external: {type: integer, format: int64, description: 'The open orders that wait only for the shop. When it equals open, the nodes have nothing left to send.'}
        box_office: {type: integer, format: int64, description: 'The sent refunds that are of box office payments. They are posted, but staff must pay them out. Missing: none.'}
        amount_box_office: {type: integer, format: int64, description: The amount of those refunds. Their payment is not tracked.}
        currency: {type: string}

    Postponement:
      type: object
      additionalProperties: false
      required: [starts_at]
      properties:
        starts_at: {type: string, format: date-time, description: A time to come.}
        ends_at: {type: string, format: date-time, description: 'Missing: it moves as far as the start.'}
        sales_until: {type: string, format: date-time, description: 'Missing: it moves as far as the start.'}
        refunds_until: {type: string, format: date-time, description: 'Until when buyers may give their tickets back; missing: as before.'}
        reason: {type: string, description: For the list of changes., maxLength: 500}
        message: {type: string, description: 'Plain text for the mail to the buyers, which is sent if the start changes.', maxLength: 1000}
      example: {starts_at: '2027-05-01T19:30:00Z', refunds_until: '2027-04-01T00:00:00Z'}

    Event:
      type: object
      additionalProperties: false
      required: [id, slug, name, state, version, venue, currency, room, types, categories, prices, hold_ttl_s, max_hold_ttl_s, limits, capacity]
      if: {not: {required: [goods]}}
      then: {required: [chart, starts_at]}
      properties:
        goods: {type: boolean, description: 'True for a sale of goods. Each SKU is also an area and a category, and the only type is item.'}
        stock: {type: array, items: {$ref: '#/components/schemas/SKU'}}
        holds: {$ref: '#/components/schemas/WhoHolds'}
        external_invoices: {type: boolean, description: Whether externally paid orders get invoices.}
        external_mail: {type: boolean, description: Whether externally paid orders get mail. Never for goods.}
        mail: {type: boolean, description: True where tickets are sent by mail.}
        id: {$ref: '#/components/schemas/EventID'}
        slug: {type: string}
        name: {type: string}
        chart: {$ref: '#/components/schemas/ChartID'}
        state: {description: 'From the end of sale on: closed.', $ref: '#/components/schemas/EventState'}
        version: {type: integer}
        starts_at: {$ref: '#/components/schemas/Time'}
        ends_at: {description: 'Missing: not known.', $ref: '#/components/schemas/Time'}
        time_zone: {$ref: '#/components/schemas/TimeZone'}
        sales_until: {description: 'From then on only the box office makes new holds. Missing: not before the event is closed.', $ref: '#/components/schemas/Time'}
        box_office_state:
          description: The state for API keys with the role box_office. It is closed from box_office_until on.
          $ref: '#/components/schemas/EventState'
        box_office_until:
          description: 'The event''s end, or 24 hours after its start. Missing: not before the event is closed.'
          $ref: '#/components/schemas/Time'
        opens_at: {$ref: '#/components/schemas/Time'}
        opens_in_s: {$ref: '#/components/schemas/Seconds'}
        venue: {type: string}
        currency: {$ref: '#/components/schemas/Currency'}
        room: {type: string}
        types: {type: array, items: {type: string}}
        categories: {type: array, items: {type: string}}
        prices: {type: array, items: {$ref: '#/components/schemas/PriceRow'}}
        hold_ttl_s: {type: integer}
        max_hold_ttl_s: {type: integer}
        limits: {$ref: '#/components/schemas/Limits'}
        refunds_until: {description: Until when buyers may ask for their money by themselves., $ref: '#/components/schemas/Time'}
        organiser: {type: string}
        description: {type: string}
        picture: {type: string, description: The path of the picture.}
        time_zone_names: {type: object, description: 'The names that tickets and mails print for the time zone, by offset from UTC, such as +01:00 for CET.', additionalProperties: {type: string}}
        doors_at: {$ref: '#/components/schemas/Time'}
        access: {description: 'For API keys: the types that are not open to everybody.', $ref: '#/components/schemas/TypeAccess'}
        days: {$ref: '#/components/schemas/TypeDays'}
        changes: {description: 'Answers to a change only: what it changed.', $ref: '#/components/schemas/Differences'}
        warnings: {type: array, description: 'Answers to a new event or a change only: what is possible and probably not meant.', items: {type: string}}
        cancelled_at: {description: It does not take place., $ref: '#/components/schemas/Time'}
        recognised_at: {description: It took place; its revenue was recognised., $ref: '#/components/schemas/Time'}
        capacity: {type: integer}
        general_admission: {type: boolean, description: 'The event has only areas, and no seats.'}
        areas:
          type: array
          description: The general admission areas. A sale of goods has `stock` instead.
          items:
            type: object
            additionalProperties: false
            required: [id, name, category]
            properties: {id: {type: string}, name: {type: string}, category: {type: string}}
        unsold: {description: 'Further places, which are not sold: their category has no price.', type: integer}

    AllocationAccess: {type: string, description: 'Who may buy. API keys may buy from all but `nobody`, when they name the allocation.', enum: [everybody, code, key, nobody]}

    Allocation:
      type: object
      additionalProperties: false
      required: [name, access, capacity, free, held, sold, areas]
      properties:
        name: {type: string}
        access: {$ref: '#/components/schemas/AllocationAccess'}
        capacity: {type: integer}
        free: {type: integer}
        held: {type: integer, description: With those that are being paid.}
        sold: {type: integer}
        seats: {type: array, description: 'With seats=1: its seats, free or not. Missing for `public`, which has all others.', items: {type: string}}
        areas:
          type: array
          description: The areas in which it has places.
          items:
            type: object
            additionalProperties: false
            required: [area, capacity, free, held, sold]
            properties: {area: {type: string}, capacity: {type: integer}, free: {type: integer}, held: {type: integer}, sold: {type: integer}}

    Allocations:
      type: object
      additionalProperties: false
      required: [allocations]
      properties:
        allocations: {type: array, items: {$ref: '#/components/schemas/Allocation'}}
        seats: {type: object, description: 'With seats=1: the true states of all seats by segment, packed as in availability.', additionalProperties: {type: string}}

    NewMove:
      type: object
      additionalProperties: false
      required: [to]
      description: '`seats`, `rows`, `sections` and `area` add up; without any of them the whole event is meant. `categories`, `from` and `quantity` narrow that.'
      properties:
        to: {type: string, description: The name of an allocation.}
        from: {type: string, description: 'Default: `public`. Named seats, and rows and sections that go to `public`, come from any allocation. Anything else that goes to `public` needs it.'}
        seats: {type: array, items: {type: string}}
        rows: {type: array, description: 'Section and row, as a seat''s label begins: N-12.', items: {type: string}}
        sections: {type: array, description: Ids of sections or areas., items: {type: string}}
        categories: {type: array, items: {type: string}}
        area: {type: string}
        quantity: {type: integer, description: 'So many of them: the best seats first, standing places last. Default: all.', minimum: 1}
        at: {$ref: '#/components/schemas/Time'}
        reason: {type: string}

    Move:
      type: object
      additionalProperties: false
      required: [id, state, what, moved, at, person]
      properties:
        id: {type: string}
        state: {type: string, enum: [planned, running, done, cancelled]}
        what: {type: string, description: 'The move in words: "rows N-1 from public to sponsor".'}
        to: {type: string, description: Missing for a change of capacity.}
        moved: {type: integer, description: 'Places that have moved. In a dry run: those that would move now.'}
        at: {$ref: '#/components/schemas/Time'}
        person: {type: string}
        reason: {type: string}
        warnings: {type: array, description: 'What has stayed where it was, and why.', items: {type: string}}

    Map:
      type: object
      additionalProperties: false
      required: [event, name, width, height, currency, categories, types, prices, sections, segments, areas]
      properties:
        event: {$ref: '#/components/schemas/EventID'}
        name: {type: string}
        width: {type: number}
        height: {type: number}
        focal: {type: array, description: 'Where everybody looks: x, y.', minItems: 2, maxItems: 2, items: {type: number}}
        currency: {$ref: '#/components/schemas/Currency'}
        categories:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [index, name]
            properties: {index: {type: integer}, name: {type: string}, color: {type: string}}
        types:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [index, name]
            properties: {index: {type: integer}, name: {type: string}}
        prices:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [category, type, face, fee, tax, currency]
            properties:
              category: {type: integer}
              type: {type: integer}
              face: {$ref: '#/components/schemas/Amount'}
              fee: {$ref: '#/components/schemas/Amount'}
              tax: {$ref: '#/components/schemas/Amount'}
              list_face: {description: 'The face before the discount of a sale code. Omitted if 0, or without a discount.', $ref: '#/components/schemas/Amount'}
              list_fee: {description: 'The fee before the discount of a sale code. Omitted if 0, or without a discount.', $ref: '#/components/schemas/Amount'}
              list_tax: {description: 'The tax before the discount of a sale code. Omitted if 0, or without a discount.', $ref: '#/components/schemas/Amount'}
              currency: {$ref: '#/components/schemas/Currency'}
        sections:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [id, name, segments, area]
            properties: {id: {type: string}, name: {type: string}, segments: {type: array, items: {type: integer}}, area: {type: boolean}}
        segments:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [segment, section, seats]
            properties:
              segment: {type: integer}
              section: {type: string}
              seats:
                type: array
                items:
                  type: object
                  additionalProperties: false
                  required: [id, x, y, c, f]
                  properties:
                    id: {type: string, description: 'The label, for example N-12-7.'}
                    x: {type: number}
                    y: {type: number}
                    c: {type: integer, description: Index of the category.}
                    f: {type: integer, description: 'Flags: 1 wheelchair space, 2 companion seat, 4 restricted view.'}
                    n: {type: string, description: 'The seat''s own name. Missing: what follows the last dash of `id`.'}
        areas:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [id, name, segment, segments, capacity, c, polygon]
            properties:
              id: {type: string}
              name: {type: string}
              segment: {type: integer}
              segments: {type: array, items: {type: integer}}
              capacity: {type: integer}
              c: {type: integer}
              polygon: {type: array, items: {type: array, items: {type: number}}}

    Counts:
      type: object
      description: capacity = free + held + sold; seats that are being paid count as held.
      additionalProperties: false
      required: [capacity, free, held, sold]
      properties:
        capacity: {type: integer}
        free: {type: integer}
        held: {type: integer}
        sold: {type: integer}

    Availability:
      type: object
      additionalProperties: false
      required: [event, as_of, stale, state, segments, totals]
      properties:
        held_by_category: {type: object, description: 'Tickets that are held or being paid, by the name of each category that has any. Not with `segment`.', additionalProperties: {type: integer}}
        with_code: {type: integer, description: Free places that only a code opens. Waiting rooms let people in for them too.}
        event: {$ref: '#/components/schemas/EventID'}
        as_of: {$ref: '#/components/schemas/Time'}
        stale: {type: boolean}
        state: {$ref: '#/components/schemas/EventState'}
        totals: {$ref: '#/components/schemas/Counts'}
        segments:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [segment, section, area, capacity, free, held, sold]
            properties:
              segment: {type: integer}
              section: {type: string}
              area: {type: boolean}
              capacity: {type: integer}
              free: {type: integer}
              held: {type: integer}
              sold: {type: integer}
        categories:
          type: array
          description: What is free by price category, in the chart's order. Not with `segment`.
          items:
            type: object
            additionalProperties: false
            required: [category, free]
            properties:
              category: {type: string}
              free: {type: integer}
        seats:
          type: object
          description: Base64 of two bits per seat, by segment.
          additionalProperties: {type: string}
      example:
        event: evt_0198f7f5-7f3c-7c52-9c1d-1b6d5f0c2a11
        as_of: '2026-12-01T09:00:00.2Z'
        stale: false
        state: on_sale
        segments: [{segment: 1, section: N, area: false, capacity: 4, free: 3, held: 1, sold: 0}]
        totals: {capacity: 4, free: 3, held: 1, sold: 0}
        categories: [{category: A, free: 3}]
        seats: {'1': AQ==}

    NewHold:
      type: object
      description: items or best_available.
      additionalProperties: false
      if: {required: [items]}
      then: {not: {required: [best_available]}}
      else: {required: [best_available]}
      properties:
        buyer:
          type: object
          description: Who buys. The ledger keeps keyed hashes of it, not what is written here.
          additionalProperties: false
          properties:
            account: {type: string, description: "What the organiser's site calls the buyer. Only with its API key, or as X-Account-Token names it.", minLength: 1, maxLength: 200}
            documents:
              type: array
              description: |
                Where an event has a limit per document: the number of one document for each ticket, in the order of the items, of the best available in that of the map; one may
                be there several times. Case, blanks, dashes and everything else that is neither letter nor digit do not count; 4 to 100 letters and digits are left.
                Digits of all scripts count as 0 to 9, and Cyrillic and Greek letters as their Latin look-alikes.
              maxItems: 64
              items: {type: string, minLength: 1, maxLength: 200}
        items:
          type: array
          minItems: 1
          maxItems: 64
          items:
            type: object
            additionalProperties: false
            if: {required: [seat]}
            then: {not: {required: [area]}}
            else: {if: {not: {required: [sku]}}, then: {required: [area]}}
            properties:
              sku: {type: string, description: 'In a sale of goods, in place of seat or area.', minLength: 1, maxLength: 64}
              seat: {type: string, minLength: 1, maxLength: 100}
              area: {type: string, minLength: 1, maxLength: 100}
              quantity: {type: integer, description: With an area or a SKU., minimum: 1, maximum: 64}
              type: {type: string, description: 'Ticket type. Missing: the first of the event.', minLength: 1, maxLength: 200}
        best_available:
          type: object
          additionalProperties: false
          required: [quantity]
          properties:
            quantity: {type: integer, minimum: 1, maximum: 64}
            categories: {type: array, maxItems: 64, items: {type: string, minLength: 1, maxLength: 200}}
            types: {type: array, description: 'One for each ticket, or one for all.', maxItems: 64, items: {type: string, minLength: 1, maxLength: 200}}
            sections: {type: array, description: Only in these sections., maxItems: 64, items: {type: string, minLength: 1, maxLength: 100}}
            together: {type: string, enum: [required, preferred, any], default: preferred}
            orphans: {type: string, enum: [avoid, never, allow], default: avoid}
            accessible: {type: integer, description: How many of them for wheelchair users., minimum: 0, maximum: 64, default: 0}
        on_conflict: {type: string, enum: [fail, nearest], default: fail}
        allocation: {type: string, description: 'Only from this allocation. Without it an API key buys what everybody may buy.', maxLength: 200}
        ttl_s: {type: integer, description: 'The event''s hold time at most. A longer one is shortened to it, and `warnings` say so.', minimum: 1, maximum: 86400}
        reference: {$ref: '#/components/schemas/Reference'}
        metadata: {$ref: '#/components/schemas/Metadata'}

    HoldChange:
      type: object
      additionalProperties: false
      required: [extend]
      properties: {extend: {type: boolean, const: true}}
      example: {extend: true}

    Price:
      type: object
      additionalProperties: false
      required: [face, fee, tax, currency]
      properties:
        face: {$ref: '#/components/schemas/Amount'}
        fee: {$ref: '#/components/schemas/Amount'}
        tax: {$ref: '#/components/schemas/Amount'}
        tax_rate: {$ref: '#/components/schemas/TaxRate'}
        fee_tax_rate: {$ref: '#/components/schemas/TaxRate'}
        fee_tax: {type: integer, format: int64, minimum: 0, description: 'With tax rates: the part of tax that is on the fee.'}
        currency: {$ref: '#/components/schemas/Currency'}

    SectionName: {type: string, description: 'The name of the section or area, for people.'}
    RowName: {type: string, description: 'The name of the row. Areas have none.'}
    PlaceNumber: {type: string, description: 'The name of the seat within its row, or the number of the place within its area.'}
    Space:
      type: string
      description: |
        `wheelchair`: a space for a wheelchair, without a chair. `companion`: the seat beside it, for whoever comes along. Missing: any other place. Tell buyers before they pay.
      enum: [wheelchair, companion]

    Item:
      type: object
      description: A seat, or a unit of an area.
      additionalProperties: false
      required: [section, category, type, price]
      if: {required: [seat]}
      then: {not: {required: [area, unit]}}
      else: {required: [area, unit]}
      properties:
        seat: {type: string}
        area: {type: string}
        sku: {type: string, description: In a sale of goods.}
        unit: {type: integer}
        section: {type: string}
        section_name: {$ref: '#/components/schemas/SectionName'}
        row: {$ref: '#/components/schemas/RowName'}
        number: {$ref: '#/components/schemas/PlaceNumber'}
        space: {$ref: '#/components/schemas/Space'}
        category: {type: string}
        type: {type: string}
        price: {$ref: '#/components/schemas/Price'}
        state: {type: string, description: Of an order's line that has ended., enum: [refunded, charged_back]}

    Hold:
      type: object
      additionalProperties: false
      required: [id, token, event, state, expires_at, expires_in_s, max_expires_at, max_expires_in_s, items]
      properties:
        id: {$ref: '#/components/schemas/HoldID'}
        token: {type: string}
        event: {$ref: '#/components/schemas/EventID'}
        state: {type: string, enum: [held, paying, sold]}
        order: {$ref: '#/components/schemas/OrderID'}
        expires_at: {$ref: '#/components/schemas/Time'}
        expires_in_s: {$ref: '#/components/schemas/Seconds'}
        max_expires_at: {$ref: '#/components/schemas/Time'}
        max_expires_in_s: {$ref: '#/components/schemas/Seconds'}
        warnings: {type: array, description: 'Responses to a new hold only: a shortened `ttl_s`, and limits that could not be applied.', items: {type: string}}
        together: {type: boolean, description: 'The seats are side by side. Only in the answer that made the hold.'}
        substituted: {type: boolean, description: A named seat was replaced by an equivalent one.}
        rung: {type: integer, description: 'Rung of the best-available ladder, 1 is best; 0 for named seats.'}
        sequence: {type: integer, description: Where the change stands among those of its partition.}
        reference: {$ref: '#/components/schemas/Reference'}
        metadata: {$ref: '#/components/schemas/Metadata'}
        items: {type: array, items: {$ref: '#/components/schemas/Item'}}

    SellerProfile:
      type: object
      additionalProperties: false
      required: [name]
      properties:
        name: {type: string, description: 'The legal name, of up to 200 characters.'}
        address: {type: string, description: Up to 8 lines and 400 characters.}
        email: {type: string, description: For buyers' questions.}
        sender_name: {type: string, description: 'The display name of mails, of up to 80 characters. Default: the name.'}
        colour: {type: string, description: A hex colour.}
        logo: {type: string, description: 'A PNG, JPEG or WebP file of up to 1 MB, as a data URL.'}
        terms: {$ref: '#/components/schemas/LegalPage'}
        privacy: {$ref: '#/components/schemas/LegalPage'}
        imprint: {$ref: '#/components/schemas/LegalPage'}
        consent_required: {type: boolean, description: 'Rejects orders without consent, unless the request has an API key.'}
        version: {type: integer, description: Ignored in a request.}
        created_at: {description: Ignored in a request., $ref: '#/components/schemas/Time'}
        theme: {description: Ignored in a request., $ref: '#/components/schemas/Theme'}
      example: {name: Harbour Events Ltd, colour: '#1f6feb', terms: {url: 'https://example.org/terms'}}
    LegalPage:
      type: object
      description: Either a text or a link.
      additionalProperties: false
      properties:
        text: {type: string, description: 'Plain text of up to 100,000 characters.'}
        url: {type: string, description: An https URL.}
    Seller:
      type: object
      additionalProperties: false
      required: [version, consent_required]
      properties:
        version: {type: integer, description: Send it as an order's consent.}
        created_at: {$ref: '#/components/schemas/Time'}
        name: {type: string}
        address: {type: string}
        email: {type: string}
        sender_name: {type: string}
        colour: {type: string, pattern: '^#[0-9a-f]{6}$'}
        theme: {$ref: '#/components/schemas/Theme'}
        logo: {type: string, description: The path of the logo.}
        terms: {$ref: '#/components/schemas/LegalLink'}
        privacy: {$ref: '#/components/schemas/LegalLink'}
        imprint: {$ref: '#/components/schemas/LegalLink'}
        consent_required: {type: boolean}
    LegalLink:
      type: object
      description: Has one of its fields.
      additionalProperties: false
      properties:
        url: {type: string, description: The page on the seller's site.}
        path: {type: string, description: The path of the text in this API.}
    Theme:
      type: object
      description: Tones of the seller's colour that meet the WCAG AA contrast on the shop's light and dark pages.
      additionalProperties: false
      required: [light, dark]
      properties:
        light: {$ref: '#/components/schemas/Tones'}
        dark: {$ref: '#/components/schemas/Tones'}
    Tones:
      type: object
      additionalProperties: false
      required: [accent, on_accent, fill, on_fill]
      properties:
        accent: {type: string, description: For links and marks.}
        on_accent: {type: string, description: For text on accent.}
        fill: {type: string, description: For buttons.}
        on_fill: {type: string, description: For text on fill.}

    NewOrder:
      type: object
      additionalProperties: false
      properties:
        consent:
          type: object
          description: The buyer has accepted the terms in this version of the event's seller. If they have changed since, the response is 409 consent-required.
          additionalProperties: false
          required: [version]
          properties:
            version: {type: integer, minimum: 1}
        buyer:
          type: object
          additionalProperties: false
          properties:
            name: {type: string, maxLength: 200}
            email: {type: string, maxLength: 254}
            language: {type: string, description: 'Of mails to the buyer, such as `de`. If it is missing or not spoken here, Accept-Language counts, and then English.'}
            billing: {$ref: '#/components/schemas/Billing'}
        reference: {$ref: '#/components/schemas/Reference'}
        metadata: {$ref: '#/components/schemas/Metadata'}
      example: {buyer: {name: Ada Lovelace, email: ada@example.org}}

    Reference:
      type: string
      description: Your own identifier of a hold or an order. It need not be unique. Only requests with an API key set and see it. An order inherits its hold's.
      minLength: 1
      maxLength: 200

    Metadata:
      type: object
      description: Your own data, with at most 4,096 bytes of keys and values. Only requests with an API key set and see it. An order inherits its hold's.
      maxProperties: 50
      propertyNames: {minLength: 1, maxLength: 40}
      additionalProperties: {type: string, maxLength: 500}

    PaymentReference:
      type: string
      description: The identifier of an external payment in its provider's settlement files. It is unique per provider, and never erased.
      minLength: 1
      maxLength: 200

    NewHoldPayment:
      type: object
      additionalProperties: false
      required: [provider, reference]
      properties:
        provider: {type: string, description: "One of the node's `external_providers`.", pattern: '^[a-z][a-z0-9_-]{0,31}$'}
        reference: {$ref: '#/components/schemas/PaymentReference'}
        paid: {type: boolean, description: The buyer has already paid.}
        amount: {description: "If set, it must equal the order's total.", $ref: '#/components/schemas/Amount'}
        order: {description: Used only if this request opens the order., $ref: '#/components/schemas/NewOrder'}
      example: {provider: adyen, reference: PSP-8815, paid: true, order: {reference: WEB-1001}}

    NewOutcome:
      type: object
      additionalProperties: false
      required: [provider, reference, outcome]
      properties:
        provider: {type: string, pattern: '^[a-z][a-z0-9_-]{0,31}$'}
        reference: {$ref: '#/components/schemas/PaymentReference'}
        outcome: {type: string, enum: [paid, failed, refunded, charged_back]}
        refund: {type: string, description: "With refunded: the ID of the order's refund that you have sent. Without it, the whole payment was refunded."}
        amount: {description: "With charged_back: the amount that the bank took, by default the whole payment. Otherwise it is only checked.", $ref: '#/components/schemas/Amount'}
      example: {provider: adyen, reference: PSP-8815, outcome: paid}

    OrderState: {type: string, enum: [pending_payment, paying, paid, issued, expired, cancelled, refunding, refunded, disputed, stuck]}

    FeedEntry:
      type: object
      description: One change. It is also the body of a webhook request.
      additionalProperties: false
      required: [id, type, timestamp, sequence, cursor, data]
      properties:
        id: {type: string, description: Identifies the entry in the feed and in every delivery., pattern: '^msg_[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$'}
        type:
          type: string
          description: Ignore types that you do not know.
          enum: [hold.expired, order.pending_payment, order.paying, order.paid, order.issued, order.expired, order.cancelled, order.refunding, order.refunded,
            order.disputed, order.stuck, order.seats_offered, refund.decided, refund.sent, refund.failed, area.sold_out, area.restocked, event.sold_out, event.restocked]
        timestamp: {$ref: '#/components/schemas/Time'}
        sequence: {type: integer, minimum: 1, description: Increases by one with each entry of the unfiltered feed.}
        cursor: {type: string, description: The value of after that continues after this entry.}
        data:
          type: object
          additionalProperties: false
          required: [event, event_slug]
          properties:
            event: {$ref: '#/components/schemas/EventID'}
            event_slug: {type: string}
            area: {type: string, description: The ID of the area that is sold out or restocked.}
            hold: {$ref: '#/components/schemas/HoldID'}
            order: {$ref: '#/components/schemas/OrderID'}
            reference: {$ref: '#/components/schemas/Reference'}
            metadata: {$ref: '#/components/schemas/Metadata'}
            version: {type: integer, minimum: 1, description: Increases with each change of the order's state.}
            previous_state: {$ref: '#/components/schemas/OrderState'}
            total: {$ref: '#/components/schemas/Amount'}
            currency: {type: string}
            refund: {type: string, description: The refund's ID.}
            owed: {type: boolean, description: "The shop must send this refund: its payment is external, and it is not reported as sent by now."}
            amount: {$ref: '#/components/schemas/Amount'}
            payment:
              type: object
              description: The refund's payment, or that of the order's attempt.
              additionalProperties: false
              required: [id, provider, external]
              properties:
                id: {$ref: '#/components/schemas/PaymentID'}
                provider: {type: string}
                external: {type: boolean, description: "The shop takes this payment, and sends its refunds."}
                reference: {$ref: '#/components/schemas/PaymentReference'}

    CancelOrder:
      type: object
      additionalProperties: false
      properties:
        stop_payment: {type: boolean, default: false, description: Stop a payment that is under way.}
      example: {stop_payment: true}

    OrderNumber: {type: string, description: 'The short number of an order, which its buyer sees: the last 12 letters of its id.', pattern: '^[0-9a-f]{12}$'}

    Contact:
      type: object
      description: The buyer of an order. Empty if nothing was stored, or it has been erased.
      additionalProperties: false
      properties:
        email: {type: string}
        name: {type: string}
        language: {type: string}
        unreadable: {type: boolean, description: The key that encrypted it is not in the secrets file.}

    FoundOrders:
      type: object
      additionalProperties: false
      required: [orders, more]
      properties:
        more: {type: boolean, description: 'More orders match, perhaps newer ones too.'}
        orders:
          type: array
          maxItems: 50
          items:
            type: object
            additionalProperties: false
            required: [id, number, event, event_name, state, total, currency, created_at, places, buyer, found_by]
            properties:
              id: {$ref: '#/components/schemas/OrderID'}
              number: {$ref: '#/components/schemas/OrderNumber'}
              found_by: {type: string, enum: [address, number, invoice, payment, reference, metadata, seat, name]}
              reference: {$ref: '#/components/schemas/Reference'}
              metadata: {$ref: '#/components/schemas/Metadata'}
              payment_references: {type: array, description: The references of its external and box office payments., items: {type: string}}
              buyer: {$ref: '#/components/schemas/Contact'}
              event: {$ref: '#/components/schemas/EventID'}
              event_name: {$ref: '#/components/schemas/Name'}
              starts_at: {$ref: '#/components/schemas/Time'}
              state: {$ref: '#/components/schemas/OrderState'}
              places: {type: array, description: Without those that were refunded., items: {type: string}}
              total: {$ref: '#/components/schemas/Amount'}
              currency: {$ref: '#/components/schemas/Currency'}
              created_at: {$ref: '#/components/schemas/Time'}

    OrderPage:
      type: object
      additionalProperties: false
      required: [orders, has_more]
      properties:
        orders: {type: array, maxItems: 100, items: {$ref: '#/components/schemas/ListedOrder'}}
        has_more: {type: boolean, description: 'Older orders match too, or have not been examined yet.'}
        next_cursor: {$ref: '#/components/schemas/OrderID', description: The starting_after of the next page. It is present if has_more is true.}

    ListedOrder:
      type: object
      description: An `Order` with its creation time, and without its token, mail status and payment URLs.
      additionalProperties: false
      required: [id, number, event, hold, state, version, attempt, total, currency, lines, payments, created_at]
      properties:
        id: {$ref: '#/components/schemas/OrderID'}
        number: {$ref: '#/components/schemas/OrderNumber'}
        created_at: {$ref: '#/components/schemas/Time'}
        event: {$ref: '#/components/schemas/EventID'}
        hold: {$ref: '#/components/schemas/HoldID'}
        state: {$ref: '#/components/schemas/OrderState'}
        version: {type: integer}
        attempt: {type: integer}
        attempts_left: {type: integer, minimum: 0}
        total: {$ref: '#/components/schemas/Amount'}
        currency: {$ref: '#/components/schemas/Currency'}
        lines: {type: array, items: {$ref: '#/components/schemas/Item'}}
        hold_until: {$ref: '#/components/schemas/Time'}
        hold_until_in_s: {$ref: '#/components/schemas/Seconds'}
        paying_until: {$ref: '#/components/schemas/Time'}
        paying_until_in_s: {$ref: '#/components/schemas/Seconds'}
        payments: {type: array, items: {$ref: '#/components/schemas/Payment'}}
        refunds: {type: array, items: {$ref: '#/components/schemas/Refund'}}
        refunds_until: {$ref: '#/components/schemas/Time'}
        offer: {$ref: '#/components/schemas/SeatOffer'}
        reference: {$ref: '#/components/schemas/Reference'}
        metadata: {$ref: '#/components/schemas/Metadata'}

    KnownOrders:
      type: object
      additionalProperties: false
      required: [orders, tickets]
      properties:
        orders:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [id, number, state, offered, quantity, total, currency, created_at]
            properties:
              id: {$ref: '#/components/schemas/OrderID'}
              number: {$ref: '#/components/schemas/OrderNumber'}
              event: {$ref: '#/components/schemas/EventID'}
              event_name: {$ref: '#/components/schemas/Name'}
              starts_at: {$ref: '#/components/schemas/Time'}
              state: {$ref: '#/components/schemas/OrderState'}
              offered: {type: boolean, description: 'Other seats wait for the buyer''s answer: the order has an `offer`.'}
              quantity: {type: integer, description: The places it was made for., minimum: 1}
              total: {$ref: '#/components/schemas/Amount'}
              currency: {$ref: '#/components/schemas/Currency'}
              created_at: {$ref: '#/components/schemas/Time'}
        tickets:
          type: array
          description: Tickets that were given to this browser.
          items:
            type: object
            additionalProperties: false
            required: [id, state, issued_at]
            properties:
              id: {$ref: '#/components/schemas/TicketID'}
              event: {$ref: '#/components/schemas/EventID'}
              event_name: {$ref: '#/components/schemas/Name'}
              starts_at: {$ref: '#/components/schemas/Time'}
              place: {type: string, description: 'The seat, or the area and the number of the place.'}
              section: {type: string}
              section_name: {$ref: '#/components/schemas/SectionName'}
              row: {$ref: '#/components/schemas/RowName'}
              number: {$ref: '#/components/schemas/PlaceNumber'}
              space: {$ref: '#/components/schemas/Space'}
              type: {type: string}
              state: {type: string, enum: [valid, void]}
              void_reason: {type: string, enum: [refunded, transferred, charged_back, cancelled]}
              issued_at: {$ref: '#/components/schemas/Time'}

    Mail:
      description: The latest mail with the tickets. `getOrder` has it for an issued order with an address, where mail is on.
      type: object
      additionalProperties: false
      required: [to]
      properties:
        state: {type: string, enum: [queued, sent, failed], description: '`sent`: the mail server has accepted it. Absent if the outbox has no mail for the order.'}
        to: {type: string, description: 'The address with most of it hidden: a•••@example.org.'}
        reason: {type: string, description: 'For API keys: why the last try failed.'}
    Order:
      type: object
      additionalProperties: false
      required: [id, number, token, event, hold, state, version, attempt, total, currency, lines, payments]
      properties:
        consent:
          type: object
          description: The version of the seller whose terms the buyer accepted, and when.
          additionalProperties: false
          required: [version, at]
          properties:
            version: {type: integer}
            at: {$ref: '#/components/schemas/Time'}
        mail: {$ref: '#/components/schemas/Mail'}
        refunds_until:
          description: The deadline for the buyer's own refund. Missing if there is none, as after a box office sale.
          $ref: '#/components/schemas/Time'
        id: {$ref: '#/components/schemas/OrderID'}
        number: {$ref: '#/components/schemas/OrderNumber'}
        token: {type: string}
        event: {$ref: '#/components/schemas/EventID'}
        hold: {$ref: '#/components/schemas/HoldID'}
        state: {$ref: '#/components/schemas/OrderState'}
        version: {type: integer}
        attempt: {type: integer}
        attempts_left: {type: integer, minimum: 0, description: 'While it may be paid: how many attempts are left, after the one that is under way.'}
        total: {$ref: '#/components/schemas/Amount'}
        currency: {$ref: '#/components/schemas/Currency'}
        lines: {type: array, items: {$ref: '#/components/schemas/Item'}}
        hold_until: {description: While it waits for a payment., $ref: '#/components/schemas/Time'}
        hold_until_in_s: {$ref: '#/components/schemas/Seconds'}
        paying_until: {description: 'While a payment is under way. Less than five minutes after the hold''s `max_expires_at`, unless the order was paid late.', $ref: '#/components/schemas/Time'}
        paying_until_in_s: {$ref: '#/components/schemas/Seconds'}
        payments: {type: array, items: {$ref: '#/components/schemas/Payment'}}
        refunds: {type: array, items: {$ref: '#/components/schemas/Refund'}}
        offer: {$ref: '#/components/schemas/SeatOffer'}
        reference: {$ref: '#/components/schemas/Reference'}
        metadata: {$ref: '#/components/schemas/Metadata'}

    SeatOffer:
      type: object
      description: Other seats, one for each line, at the prices that were paid.
      additionalProperties: false
      required: [items, until, until_in_s]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/Item'}}
        until: {description: Then the money goes back., $ref: '#/components/schemas/Time'}
        until_in_s: {$ref: '#/components/schemas/Seconds'}

    SeatAnswer:
      type: object
      additionalProperties: false
      required: [accept]
      properties: {accept: {type: boolean}}
      example: {accept: true}

    NewRefund:
      type: object
      additionalProperties: false
      properties:
        items:
          type: array
          description: 'Which of the order''s lines, by seat, by area and unit, or by sku and unit. Missing: all that it still has.'
          minItems: 1
          maxItems: 1000
          items:
            type: object
            additionalProperties: false
            properties: {seat: {type: string, maxLength: 200}, area: {type: string, maxLength: 200}, sku: {type: string, maxLength: 64}, unit: {type: integer, minimum: 1}}
        restock: {type: boolean, description: 'false: the items are never sold again. Needs an API key. Missing: true.'}
        reason: {type: string, description: For people., maxLength: 200}
      example: {items: [{seat: N-12-7}], reason: One of us is ill}

    Refund:
      type: object
      additionalProperties: false
      required: [id, state, amount, currency, reason, at, items]
      properties:
        id: {type: string, pattern: '^ref_[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$'}
        state: {type: string, description: 'decided: the money is on its way; sent; failed: the provider could not send it, and it is retried unless it is `rejected`.', enum: [decided, sent, failed]}
        restock: {type: boolean, description: False if its items are not sold again.}
        rejected: {type: boolean, description: The provider has rejected it permanently. The amount is still owed.}
        paid_directly: {description: The part of the amount that was paid by other means., $ref: '#/components/schemas/Amount'}
        paid_reference: {type: string, description: The reference of that payment.}
        charged_back: {description: The part of the amount that the buyer has recovered by a dispute., $ref: '#/components/schemas/Amount'}
        amount: {$ref: '#/components/schemas/Amount'}
        currency: {$ref: '#/components/schemas/Currency'}
        reason: {type: string}
        at: {$ref: '#/components/schemas/Time'}
        items: {type: array, description: What it is for; nothing of a payment that paid nothing., items: {type: string}}

    NewPayment:
      type: object
      additionalProperties: false
      required: [provider]
      properties:
        provider: {type: string, pattern: '^[a-z][a-z0-9_-]{0,31}$'}
        return_url: {type: string, description: 'A path on the shop''s own site that the provider sends the buyer back to. For a buyer who did not pay, `payment=cancelled` is added to its query.', maxLength: 500, pattern: '^/([^/\\].*)?$'}
        method: {type: string, enum: [cash, card, invoice, free], description: "Of desk. free sets the order's prices to 0."}
        reference: {type: string, maxLength: 200, description: "Of desk: the number of the terminal's slip or of the invoice, up to 64 characters. Of an external provider: its unique identifier of the payment. It is never erased, so write no names."}
        paid: {type: boolean, description: 'Of an external provider: the buyer has already paid.'}
        amount: {description: "Of an external provider: if set, it must equal the order's total.", $ref: '#/components/schemas/Amount'}
        reason: {type: string, maxLength: 500, description: 'Of desk: for the log of changes.'}
      example: {provider: sandbox, return_url: /tickets}

    Payment:
      type: object
      additionalProperties: false
      required: [id, state, attempt]
      properties:
        id: {$ref: '#/components/schemas/PaymentID'}
        provider: {type: string}
        state: {type: string}
        attempt: {type: integer}
        pay_url: {type: string}
        reference: {$ref: '#/components/schemas/PaymentReference'}
        order_state: {description: In the response that records an external payment., $ref: '#/components/schemas/OrderState'}

    Tickets:
      type: object
      additionalProperties: false
      required: [state, rules, page, pdf, tickets]
      properties:
        state: {$ref: '#/components/schemas/OrderState'}
        rules: {$ref: '#/components/schemas/TicketRules'}
        page: {type: string, description: 'All of them that are valid, to print.'}
        pdf: {type: string}
        tickets:
          type: array
          description: Without those that others have now, and those that another one in the list has replaced.
          items: {$ref: '#/components/schemas/Ticket'}

    Ticket:
      type: object
      additionalProperties: false
      required: [id, seat, section, type, code, state, needs_name, event, name_changes_left, transfers_left, svg, png, pdf, page]
      properties:
        id: {$ref: '#/components/schemas/TicketID'}
        seat: {type: string, description: 'The seat''s label, or area and unit.'}
        section: {type: string}
        section_name: {$ref: '#/components/schemas/SectionName'}
        row: {$ref: '#/components/schemas/RowName'}
        number: {$ref: '#/components/schemas/PlaceNumber'}
        space: {$ref: '#/components/schemas/Space'}
        type: {type: string}
        code: {type: string, description: 'What the QR code says: signed, checked at the gate without a network. Empty while the ticket needs a name, and of a void one.'}
        state: {type: string, enum: [valid, void]}
        void_reason: {type: string, enum: [refunded, reissued, transferred, charged_back, cancelled]}
        order_number: {type: string, description: The number that the door and support search for.}
        holder: {type: string, description: The name that it is bound to.}
        needs_name: {type: boolean, description: It has no code before it has a name.}
        checked_in:
          type: boolean
          description: True after a check-in. Transfers, name changes and the buyer's refund are then rejected.
        offer: {$ref: '#/components/schemas/Offer'}
        token: {type: string, description: Of a ticket that changed hands.}
        event: {type: string}
        name_changes_left: {type: integer, minimum: 0, description: The first name is not one of them.}
        transfers_left: {type: integer, minimum: 0}
        svg: {type: string}
        svg_text: {type: string, description: 'The image at the URL in svg, if the list of tickets was requested with include=svg.'}
        png: {type: string}
        pdf: {type: string}
        page: {type: string, description: The ticket to print.}

    Billing:
      type: object
      description: The recipient of an order's invoice and credit notes. Formats are not checked. Control characters, blank lines and repeated spaces are removed.
      additionalProperties: false
      required: [name]
      properties:
        name: {type: string, minLength: 1, maxLength: 200}
        address: {type: string, maxLength: 400, description: At most 8 lines.}
        country: {type: string, maxLength: 60, description: 'A name or a code, printed as given.'}
        vat_id: {type: string, maxLength: 40}
      example: {name: Example GmbH, address: "Musterweg 1\n10115 Berlin", country: DE, vat_id: DE123456789}

    BillingUnavailable:
      type: string
      description: Why billing details that were given are missing. They were erased or have expired, or their key is no longer in the secrets file.
      enum: [erased, unreadable]

    Recipient:
      type: object
      additionalProperties: false
      properties:
        billing: {$ref: '#/components/schemas/Billing'}
        billing_unavailable: {$ref: '#/components/schemas/BillingUnavailable'}

    Receipt:
      type: object
      additionalProperties: false
      required: [order, event, state, currency, lines, net, tax, total, given_back, documents, page, pdf]
      properties:
        order: {$ref: '#/components/schemas/OrderID'}
        event: {type: string}
        state: {$ref: '#/components/schemas/OrderState'}
        currency: {type: string}
        lines:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [seat, type, face, fee, tax, state]
            properties:
              seat: {type: string}
              sku: {type: string}
              section_name: {$ref: '#/components/schemas/SectionName'}
              row: {$ref: '#/components/schemas/RowName'}
              number: {$ref: '#/components/schemas/PlaceNumber'}
              space: {$ref: '#/components/schemas/Space'}
              type: {type: string}
              face: {type: integer}
              fee: {type: integer}
              tax: {type: integer}
              state: {type: string, description: 'live, refunded, charged_back.'}
              tax_rate: {$ref: '#/components/schemas/TaxRate'}
              fee_tax_rate: {$ref: '#/components/schemas/TaxRate'}
              fee_tax: {type: integer, description: 'With tax rates: the part of tax that is on the fee.'}
              list_price:
                type: object
                description: The price before a discount or a box office waiver.
                additionalProperties: false
                required: [face, fee, tax]
                properties: {face: {type: integer}, fee: {type: integer}, tax: {type: integer}}
        net: {type: integer, description: Faces and fees.}
        tax: {type: integer}
        total: {type: integer}
        given_back: {type: integer, description: The sum of the credit notes.}
        documents:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [kind, number, currency, net, tax, total, issuer, at]
            properties:
              kind: {type: string, enum: [invoice, credit_note]}
              number: {type: string, example: HOUSE-000042}
              currency: {type: string}
              net: {type: integer}
              tax: {type: integer}
              total: {type: integer}
              issuer: {type: string}
              at: {$ref: '#/components/schemas/Time'}
              refund: {type: string}
              charged_back: {type: boolean, description: 'The credit note is for a lost dispute, and has no `refund`.'}
              seats: {type: array, items: {type: string}}
              billing: {$ref: '#/components/schemas/Billing'}
              billing_unavailable: {$ref: '#/components/schemas/BillingUnavailable'}
              discount: {type: integer, description: 'The net discount on the list prices, which is already deducted from `net`.'}
              taxes:
                type: array
                description: The amounts by tax rate, if any line has a rate. They add up to `net` and `tax`.
                items:
                  type: object
                  additionalProperties: false
                  required: [net, tax]
                  properties:
                    tax_rate: {type: number, description: A percentage. Missing for the lines that have only a tax amount.}
                    net: {type: integer}
                    tax: {type: integer}
        page: {type: string}
        pdf: {type: string}

    TicketRules:
      type: object
      additionalProperties: false
      required: [names, name_changes, transfers, changes_end_s, changes_until]
      properties:
        names: {type: string, enum: [none, optional, required]}
        name_changes: {type: integer, minimum: 0}
        transfers: {type: integer, minimum: 0}
        changes_end_s: {type: integer, minimum: 0}
        changes_until: {$ref: '#/components/schemas/Time'}

    Holder:
      type: object
      additionalProperties: false
      required: [name]
      properties:
        name: {type: string, minLength: 1, maxLength: 400, description: 1 to 200 letters.}
        document: {type: string, minLength: 1, maxLength: 200, description: The number of a document. Needed where tickets are limited per document.}

    Offer:
      type: object
      additionalProperties: false
      required: [id, state, expires_at, expires_in_s]
      properties:
        id: {type: string, pattern: '^off_[0-9a-f-]{36}$'}
        code: {type: string, description: 'What the recipient sends; told to whoever has the ticket, as long as the offer is open.'}
        state: {type: string, enum: [open, accepted, cancelled]}
        expires_at: {$ref: '#/components/schemas/Time'}
        expires_in_s: {$ref: '#/components/schemas/Seconds'}

    Offered:
      type: object
      additionalProperties: false
      required: [offer, event, seat, section, type, names, needs_account]
      properties:
        offer: {$ref: '#/components/schemas/Offer'}
        event: {type: string}
        seat: {type: string, description: 'The seat''s label, or area and unit.'}
        section: {type: string}
        section_name: {$ref: '#/components/schemas/SectionName'}
        row: {$ref: '#/components/schemas/RowName'}
        number: {$ref: '#/components/schemas/PlaceNumber'}
        space: {$ref: '#/components/schemas/Space'}
        type: {type: string}
        names: {type: string, enum: [none, optional, required], description: Whether whoever takes it has to put a name on it.}
        needs_account: {type: boolean, description: Whether `acceptTicket` wants the account of the recipient.}

    GateBundle:
      type: object
      additionalProperties: false
      required: [format, event, slug, name, venue, starts_at, valid_from, valid_until, as_of, names, types, keys, seats, holders, revoked, since]
      properties:
        format: {type: string, const: ticketrush-gate/1}
        event: {type: string, format: uuid}
        slug: {type: string}
        name: {type: string}
        venue: {type: string}
        time_zone: {$ref: '#/components/schemas/TimeZone'}
        starts_at: {$ref: '#/components/schemas/Time'}
        valid_from: {description: From when tickets are good., $ref: '#/components/schemas/Time'}
        valid_until: {$ref: '#/components/schemas/Time'}
        as_of: {$ref: '#/components/schemas/Time'}
        names: {type: string, enum: [none, optional, required]}
        types: {type: array, items: {type: string}}
        keys: {type: object, description: 'Ed25519, base64. Key 1 signs new tickets, the others signed earlier ones: a code is good if one of them fits.', additionalProperties: {type: string}}
        withdrawn_keys: {type: array, description: 'Ed25519, base64: keys that have leaked. What one of them signed is a ticket only if codes has it.', items: {type: string}}
        codes: {type: object, description: 'Where keys were withdrawn: the first 16 bytes of the SHA-256 of each code, base64, by ticket.', additionalProperties: {type: string}}
        seats: {type: object, description: 'Names of seats that are sold, by number.', additionalProperties: {type: string}}
        tickets: {type: string, description: 'The IDs of the valid tickets, 16 bytes each, in ascending order, as one base64 string.'}
        complete_until: {description: 'A code that was signed before this time and is missing from tickets is not valid in the ledger.', $ref: '#/components/schemas/Time'}
        days: {type: object, description: 'The periods of the ticket types that are limited to days, by name.', additionalProperties: {type: array, items: {type: object, additionalProperties: false, required: [from, until], properties: {from: {$ref: '#/components/schemas/Time'}, until: {$ref: '#/components/schemas/Time'}}}}}
        last_scans: {type: object, description: 'The latest entry or exit, by seat.', additionalProperties: {type: object, additionalProperties: false, required: [ticket, gate, at], properties: {ticket: {type: string, format: uuid}, gate: {type: string}, at: {$ref: '#/components/schemas/Time'}, exit: {type: boolean}}}}
        holders: {type: object, description: 'Sealed names, by ticket.', additionalProperties: {type: string}}
        revoked: {type: object, description: 'Why a ticket is void.', additionalProperties: {type: string}}
        since: {type: string}

    DoorLink:
      type: object
      additionalProperties: false
      required: [id, name, rehearsal, path, created_at, created_by, expires_at]
      properties:
        id: {type: string, format: uuid}
        name: {type: string}
        rehearsal: {type: boolean}
        path: {type: string, description: 'Append it to the origin of the shop. It contains the secret.'}
        created_at: {$ref: '#/components/schemas/Time'}
        created_by: {type: string}
        expires_at: {$ref: '#/components/schemas/Time'}

    DoorSession:
      type: object
      additionalProperties: false
      required: [link, gate, rehearsal, expires_at, now, event]
      properties:
        link: {type: string, format: uuid}
        gate: {type: string}
        rehearsal: {type: boolean}
        expires_at: {$ref: '#/components/schemas/Time'}
        now: {$ref: '#/components/schemas/Time'}
        event: {type: object, additionalProperties: false, required: [id, slug, name, venue, time_zone, starts_at], properties: {id: {type: string}, slug: {type: string}, name: {type: string}, venue: {type: string}, time_zone: {type: string}, starts_at: {$ref: '#/components/schemas/Time'}}}

    DoorTickets:
      type: object
      additionalProperties: false
      required: [reset, more, next, now, rehearsal, rules, tickets, seats]
      properties:
        reset: {type: boolean, description: 'Discard all earlier rows first. Set on the first page, and after Postgres has restarted or failed over.'}
        more: {type: boolean}
        next: {type: string}
        now: {$ref: '#/components/schemas/Time'}
        rehearsal: {type: boolean}
        rules:
          type: object
          additionalProperties: false
          required: [event, keys, withdrawn_keys, names, period, types]
          properties:
            event: {type: string, format: uuid}
            keys: {type: array, description: 'Ed25519, base64.', items: {type: string}}
            withdrawn_keys: {type: array, description: A code signed by one of these is valid only if its hash is listed., items: {type: string}}
            names: {type: string, enum: [none, optional, required]}
            period: {type: array, description: 'From when and until when the event admits tickets, in Unix milliseconds.', items: {type: integer}}
            types:
              type: array
              description: 'By type number. windows are pairs of Unix milliseconds. If days is true, each window starts as outside.'
              items: {type: object, additionalProperties: false, required: [name, days, windows], properties: {name: {type: string}, days: {type: boolean}, windows: {type: array, items: {type: array, items: {type: integer}}}}}
        tickets:
          type: array
          description: 'Each row has: ID in hexadecimal, order number, seat, label, type number, void reason, the first 16 bytes of the SHA-256 of the code, and the name encrypted with the code. The last two are base64url.'
          items: {type: array, items: {type: [string, integer]}}
        seats:
          type: array
          description: 'Each row has: seat, 1 if its latest scan is an entry and 0 otherwise, the time of that scan in Unix milliseconds, and its gate.'
          items: {type: array, items: {type: [string, integer]}}

    DoorScans:
      type: object
      description: 'An online scan has id, and code or ticket. A batch has sent_at and scans; 400 fit into the body limit.'
      additionalProperties: false
      properties:
        event: {type: string, description: 'If it or rehearsal differs from the link, the response is 409 door-mismatch.'}
        rehearsal: {type: boolean}
        gate: {type: string, maxLength: 64, description: Required with an API key. A link has its own name.}
        id: {type: string, format: uuid}
        code: {type: string}
        ticket: {type: string, description: 'A ticket ID, with its prefix or as 32 hexadecimal digits.'}
        direction: {type: string, enum: [in, out]}
        sent_at: {description: The current time on the clock that timed the scans. The node corrects them by its difference from its own., $ref: '#/components/schemas/Time'}
        scans:
          type: array
          maxItems: 500
          items: {type: object, additionalProperties: false, required: [id, ticket, at], properties: {id: {type: string, format: uuid}, ticket: {type: string}, direction: {type: string, enum: [in, out]}, at: {$ref: '#/components/schemas/Time'}}}

    DoorScan:
      type: object
      additionalProperties: false
      required: [id, ticket, gate, at, direction]
      properties:
        id: {type: string, format: uuid}
        ticket: {$ref: '#/components/schemas/TicketID'}
        gate: {type: string}
        at: {$ref: '#/components/schemas/Time'}
        direction: {type: string, enum: [in, out]}

    DoorVerdict:
      type: object
      additionalProperties: false
      required: [id, result, colour, direction, rehearsal, at]
      properties:
        id: {type: string, format: uuid}
        result: {type: string, description: Only ok and not-inside are recorded., enum: [ok, again, not-inside, unlisted, short-code, revoked, early, late, wrong-day, no-name, wrong-event, forged, unreadable]}
        colour: {type: string, enum: [green, amber, red]}
        direction: {type: string, enum: [in, out]}
        rehearsal: {type: boolean}
        at: {$ref: '#/components/schemas/Time'}
        ticket: {$ref: '#/components/schemas/TicketID'}
        short: {type: string, description: The order number that is printed on the ticket.}
        seat: {type: integer}
        label: {type: string}
        type: {type: string}
        holder: {type: string}
        reentry: {type: boolean}
        previous: {$ref: '#/components/schemas/DoorScan'}
        reason: {type: string, description: Why the ticket is void.}
        valid_from: {$ref: '#/components/schemas/Time'}
        valid_until: {$ref: '#/components/schemas/Time'}

    DoorConflict:
      type: object
      additionalProperties: false
      required: [kind, scan]
      properties:
        kind: {type: string, enum: [double-entry, revoked, wrong-day, early, late, unlisted]}
        short: {type: string, description: The order number that is printed on the ticket.}
        seat: {type: integer}
        label: {type: string}
        type: {type: string}
        reason: {type: string, description: Why the ticket is void.}
        scan: {$ref: '#/components/schemas/DoorScan'}
        previous: {$ref: '#/components/schemas/DoorScan'}

    DoorUpload:
      type: object
      additionalProperties: false
      required: [rehearsal, stored, conflicts]
      properties:
        rehearsal: {type: boolean}
        stored: {type: integer, description: All scans except those of unlisted tickets.}
        conflicts: {type: array, items: {$ref: '#/components/schemas/DoorConflict'}}

    DoorUndo:
      type: object
      additionalProperties: false
      required: [id, ticket, seat, inside, rehearsal]
      properties:
        id: {type: string, format: uuid}
        ticket: {$ref: '#/components/schemas/TicketID'}
        seat: {type: integer}
        inside: {type: boolean}
        rehearsal: {type: boolean}

    DoorFoundTicket:
      type: object
      additionalProperties: false
      required: [ticket, short, seat, label, type, name, void, transferred, inside]
      properties:
        ticket: {$ref: '#/components/schemas/TicketID'}
        short: {type: string, description: The order number that is printed on the ticket.}
        seat: {type: integer}
        label: {type: string}
        type: {type: string}
        name: {type: string}
        void: {type: string, description: 'Why the ticket is void, or empty.'}
        transferred: {type: boolean}
        inside: {type: boolean}
        last: {$ref: '#/components/schemas/DoorScan'}
        entry: {type: string, format: uuid, description: The ID of the latest entry.}

    DoorLookup:
      type: object
      additionalProperties: false
      required: [rehearsal, more, tickets]
      properties:
        rehearsal: {type: boolean}
        more: {type: boolean}
        tickets: {type: array, items: {$ref: '#/components/schemas/DoorFoundTicket'}}

    DoorStatus:
      type: object
      additionalProperties: false
      required: [rehearsal, tickets, admitted, inside, double_entries, conflicts]
      properties:
        rehearsal: {type: boolean}
        tickets: {type: integer, description: Valid tickets.}
        admitted: {type: integer, description: Seats with an entry.}
        inside: {type: integer}
        double_entries: {type: integer}
        conflicts: {type: array, items: {$ref: '#/components/schemas/DoorConflict'}}

    GateVerdict:
      type: object
      additionalProperties: false
      required: [result, colour, text]
      properties:
        result: {type: string, enum: [ok, again, clock, unreadable, forged, unknown-key, wrong-event, revoked, early, late, no-name, wrong-day, short-code, not-inside]}
        colour: {type: string, enum: [green, amber, red]}
        text: {type: string, description: What to do.}
        ticket: {$ref: '#/components/schemas/TicketID'}
        seat: {type: string}
        type: {type: string}
        holder: {type: string, description: 'The name to compare with a document.'}
        first:
          type: object
          description: The scan that came before.
          additionalProperties: false
          required: [gate, at]
          properties: {gate: {type: string}, at: {$ref: '#/components/schemas/Time'}}

    Health:
      type: object
      additionalProperties: false
      required: [status]
      properties:
        status: {type: string, enum: [ok, not_ready]}
        node: {type: string}
        reasons: {type: array, items: {type: string}}
        warning: {type: string, description: Set by `/readyz` if the node is ready although no gossip seed answers.}

    ProblemType:
      type: string
      description: Stable; a type keeps its status and its members.
      enum:
        - /problems/malformed
        - /problems/invalid
        - /problems/key-missing
        - /problems/unauthorized
        - /problems/account-token
        - /problems/code-refused
        - /problems/forbidden
        - /problems/admission-required
        - /problems/hold-not-yours
        - /problems/not-found
        - /problems/method-not-allowed
        - /problems/not-acceptable
        - /problems/seat-taken
        - /problems/all-held
        - /problems/sold-out
        - /problems/not-enough
        - /problems/not-together
        - /problems/would-orphan
        - /problems/limit-reached
        - /problems/illegal-transition
        - /problems/not-on-sale
        - /problems/slug-taken
        - /problems/name-taken
        - /problems/payment-mismatch
        - /problems/too-many-attempts
        - /problems/ticket-refused
        - /problems/name-missing
        - /problems/mail-refused
        - /problems/invoice-issued
        - /problems/consent-required
        - /problems/reference-taken
        - /problems/outcome-conflict
        - /problems/till-entry-rejected
        - /problems/door-link-invalid
        - /problems/door-mismatch
        - /problems/upgrade-pending
        - /problems/feed-disabled
        - /problems/key-in-flight
        - /problems/hold-expired
        - /problems/access-ended
        - /problems/cursor-expired
        - /problems/feed-reset
        - /problems/stale-version
        - /problems/too-large
        - /problems/unsupported-media-type
        - /problems/wrong-node
        - /problems/key-reused
        - /problems/precondition-required
        - /problems/rate-limited
        - /problems/internal
        - /problems/segment-moving
        - /problems/ledger-unavailable
        - /problems/ledger-halted
        - /problems/overloaded
        - /problems/limit-busy

    Problem:
      type: object
      additionalProperties: false
      required: [type, title, status]
      properties:
        type: {$ref: '#/components/schemas/ProblemType'}
        title: {type: string, description: The same for every problem of the type.}
        status: {type: integer, minimum: 400, maximum: 599}
        detail: {type: string, description: What happened here and what to do.}
        instance: {type: string, description: 'For internal: the id to tell those who run it.'}
        errors:
          description: invalid, malformed
          type: array
          items:
            type: object
            additionalProperties: false
            required: [pointer, detail]
            properties: {pointer: {type: string, description: 'JSON pointer into the body, or the name of a parameter or header.'}, detail: {type: string}}
        conflicts: {type: array, description: 'seat-taken: the seats that could not be had; of a hold over several segments those of the first one that lacks any. ticket-refused: the places whose tickets were passed on.', items: {type: string}}
        alternatives: {type: array, description: 'seat-taken: free seats like them, as many as were wanted of their segment and in place of those.', items: {type: string}}
        suggestions: {type: array, description: 'would-orphan: choices that leave no single seat.', items: {type: array, items: {type: string}}}
        free_estimate_s: {type: integer, description: 'all-held: when some may come back.', minimum: 0}
        position: {type: integer, description: 'With a pass, when nothing can be had: the place among those who ask for returned tickets; 1 is the first.', minimum: 1}
        next_ask_s: {type: integer, description: 'Beside position: after how many seconds to send the hold again. Whoever does not for 30 seconds loses the place.', minimum: 1}
        cancelled_at: {description: 'ticket-refused, for an offer: its event was cancelled.', $ref: '#/components/schemas/Time'}
        free: {type: integer, description: Places that could move.}
        least_capacity: {type: integer, description: The lowest capacity that the area can have now.}
        shortages:
          type: array
          description: 'all-held, sold-out: in a sale of goods, the SKUs of which too few units are free. The counts may lag by a moment.'
          items:
            type: object
            required: [sku, requested, free, held]
            properties:
              sku: {type: string}
              requested: {type: integer}
              free: {type: integer}
              held: {type: integer, description: 'Units that are held or being paid for, and may still be released.'}
        largest_run: {type: integer, description: 'not-together: the largest party that would sit together.', minimum: 0}
        dimension: {type: string, description: 'limit-reached: what the limit counts by.', enum: [tid, account, document, code, code_buyer]}
        limit: {type: integer, description: limit-reached}
        used: {type: integer, description: 'limit-reached: what the buyer had; missing when it is more than 9998.', minimum: 0}
        reason:
          type: string
          description: 'account-token, code-refused, door-link-invalid: what is wrong with it; ticket-refused: why the ticket stays as it is; mail-refused: what is missing; outcome-conflict: repeated or contradicts.'
          enum:
            [missing, outdated, not-configured, malformed, algorithm, unknown-key, signature, expired, not-yet-valid, no-expiry, issuer, audience, subject,
             void, order, no-names, too-late, too-often, document-limit, offer-open, offer-accepted, offer-over, passed-on, checked-in,
             unknown, revoked, no-place, 'off', no-address, no-tickets, external, repeated, contradicts]
        from: {type: string, description: 'illegal-transition, outcome-conflict: the current state.'}
        order: {description: "outcome-conflict: the payment's order.", $ref: '#/components/schemas/OrderID'}
        total: {description: "payment-mismatch: the order's total, if a new payment's amount differs from it.", $ref: '#/components/schemas/Amount'}
        valid_from: {description: 'code-refused: when the code begins to work.', $ref: '#/components/schemas/Time'}
        time_zone: {description: 'With valid_from: that of the venue.', $ref: '#/components/schemas/TimeZone'}
        event: {type: string, description: 'illegal-transition: what was asked.'}
        allowed: {type: array, description: 'illegal-transition: what could be asked.', items: {type: string}}
        least: {type: integer, description: 'payment-mismatch: the smallest amount that the provider takes, in minor units.', minimum: 1}
        opens_at: {description: not-on-sale, $ref: '#/components/schemas/Time'}
        opens_in_s: {description: not-on-sale, $ref: '#/components/schemas/Seconds'}
        sales_until: {description: 'not-on-sale: when the sale ended.', $ref: '#/components/schemas/Time'}
        state: {description: not-on-sale, $ref: '#/components/schemas/EventState'}
        join: {type: string, description: 'admission-required: where to get a place in the line.'}
        version: {type: integer, description: 'stale-version: the present one.'}
        changes: {description: 'stale-version: what has changed since.', $ref: '#/components/schemas/Differences'}
        retry_after_ms: {type: integer, description: 'The types of 503, 429 and key-in-flight.', minimum: 0}
      allOf:
        - {if: {properties: {type: {const: /problems/seat-taken}}}, then: {required: [conflicts, alternatives]}}
        - {if: {properties: {type: {const: /problems/all-held}}}, then: {required: [free_estimate_s]}}
        - {if: {properties: {type: {const: /problems/not-together}}}, then: {required: [largest_run]}}
        - {if: {properties: {type: {const: /problems/would-orphan}}}, then: {required: [suggestions]}}
        - {if: {properties: {type: {const: /problems/limit-reached}}}, then: {required: [dimension, limit]}}
        - {if: {properties: {type: {const: /problems/account-token}}}, then: {required: [reason]}}
        - {if: {properties: {type: {const: /problems/ticket-refused}}}, then: {required: [reason]}}
        - {if: {properties: {type: {const: /problems/illegal-transition}}}, then: {required: [from, event, allowed]}}
        - {if: {properties: {type: {const: /problems/not-on-sale}}}, then: {required: [state]}}
        - {if: {properties: {type: {const: /problems/invalid}}}, then: {required: [errors]}}
        - {if: {properties: {type: {const: /problems/internal}}}, then: {required: [instance]}}
