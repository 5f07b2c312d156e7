import { setMaxListeners } from 'node:events';
import type * as z from 'zod';
import type { ErrorFactory } from '../../../core/errors';
import { stringifyExact } from '../exactJson';
import { parseVerbatim } from './verbatimJson';
import {
  HttpClient,
  type HttpReply,
  type HttpRequest,
  type HttpSettings,
  HttpStatusError,
  type HttpUpload,
  isHtml,
} from './client';
import { namingPeer } from './httpErrors';
import { parseRetryAfter, withRetries } from './retryPolicy';
import type { Tokens } from './tokenCache';

/** The errors that a system uses for the responses of its API. */
export interface ApiErrors {
  /** 401 and 403. */
  denied: ErrorFactory;
  /** 404. */
  unknown: ErrorFactory;
  /** 429, after the retries. */
  limited: ErrorFactory;
  /** Any other status of 400 to 499. */
  refused: ErrorFactory;
  /** 500 and above. */
  failed: ErrorFactory;
  /** HTML, or JSON in an unknown format: the address belongs to another server. */
  notApi: ErrorFactory;
}

interface JsonApiTarget {
  http: HttpSettings;
  errors: ApiErrors;
  /** Extracts the API's message from an error response, or returns undefined. */
  parseErrorMessage: (text: string) => string | undefined;
  /** The user, for messages: `"admin"`. */
  who: string;
  /** Authenticates each request. Omitted if the API needs no login. */
  login?: {
    tokens: Tokens;
    header(token: string): Readonly<Record<string, string>>;
  };
  /** Values to redact from messages. */
  secrets: readonly string[];
}

export interface ApiRequest {
  /** Encoded, including the query. */
  path: string;
  /** For messages: "list its backups". */
  purpose: string;
  signal: AbortSignal;
  /** Sends the request without logging in. */
  open?: boolean;
  /** Numbers keep all their digits, in the body and the response: see `parseVerbatim`. */
  exact?: boolean;
}

export interface ApiCommand extends ApiRequest {
  method: 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  /** Sent as JSON, also with DELETE. */
  body?: unknown;
  /** Values in the body to redact from messages. */
  secrets?: readonly string[];
  /** Statuses other than 429 that mean that nothing was done, so that a retry is safe. */
  retryStatuses?: readonly number[];
}

/**
 * A client for the JSON API of a platform. It logs in, renews an expired token once, honors `Retry-After`, validates
 * responses, and converts error statuses into the system's errors, with the `HttpStatusError` as their cause.
 */
export class JsonApi {
  readonly where: string;
  readonly #http: HttpClient;
  readonly #secrets: string[];

  constructor(private readonly target: JsonApiTarget) {
    this.where = target.http.where;
    const headers = { accept: 'application/json', ...target.http.headers };
    this.#http = new HttpClient({ ...target.http, headers });
    this.#secrets = [...target.secrets];
  }

  /** Sends a GET, and retries temporary failures. @throws the system's `ApiErrors`, `http.*` */
  async get<T extends z.ZodType>(request: ApiRequest, schema: T): Promise<z.infer<T>> {
    const { path, signal } = request;
    const text = await this.#withLogin(request, async (headers) => {
      const reply = await this.#http.getText({ path, headers, signal });
      return reply.text;
    });
    return this.#parse(text, schema, request);
  }

  /** Like `get`, but streams the response, e.g. a log that is still being written. @throws like `get` */
  stream(request: ApiRequest): Promise<HttpReply> {
    const { path, signal } = request;
    return this.#withLogin(request, (headers) =>
      this.#http.get({ path, headers, signal, isLive: true }),
    );
  }

  /** Like `get`, but streams a file, which must keep arriving. @throws like `get` */
  download(request: ApiRequest & Pick<HttpRequest, 'headersTimeout'>): Promise<HttpReply> {
    return this.#withLogin(request, (headers) => this.#http.get({ ...request, headers }));
  }

  /** Sends a file, once. @throws the error of the body; like `get` */
  async upload(request: ApiRequest & Omit<HttpUpload, 'headers'>): Promise<void> {
    try {
      const headers = this.target.login?.header(await this.#token(request.signal)) ?? {};
      await this.#http.put({ ...request, headers });
    } catch (error) {
      throw this.#toApiError(error, request);
    }
  }

  /**
   * Sends a command. It is retried only after status 429 and the statuses in `retryStatuses`.
   *
   * @returns the response, or undefined if it is empty
   * @throws like `get`
   */
  async send<T extends z.ZodType>(command: ApiCommand, schema: T): Promise<z.infer<T> | undefined> {
    const { method, path, body, signal, retryStatuses = [], secrets = [] } = command;
    this.#secrets.push(...secrets.filter((secret) => !this.#secrets.includes(secret)));
    const stringify = command.exact ? stringifyExact : JSON.stringify;
    const bytes = Buffer.from(body === undefined ? '' : stringify(body));
    const once = (headers: Readonly<Record<string, string>>) =>
      withRetries(
        async () => {
          const reply = await this.#http.put({
            method,
            path,
            headers,
            body: bytes,
            contentType: 'application/json',
            signal,
          });
          return reply.text;
        },
        retryOnStatuses([429, ...retryStatuses]),
        signal,
      );
    const text = await this.#withLogin(command, once);
    return text.trim() === '' ? undefined : this.#parse(text, schema, command);
  }

  close(): Promise<void> {
    return this.#http.close();
  }

  async #withLogin<T>(
    request: ApiRequest,
    ask: (headers: Readonly<Record<string, string>>) => Promise<T>,
  ): Promise<T> {
    const login = request.open === true ? undefined : this.target.login;
    // Many parallel requests share this signal and remove their listeners again, so Node's leak warning would be wrong.
    setMaxListeners(0, request.signal);
    try {
      if (login === undefined) return await ask({});
      const token = await this.#token(request.signal);
      try {
        return await ask(login.header(token));
      } catch (error) {
        if (!isStatusError(error, 401)) throw error;
        await login.tokens.drop(token);
      }
      return await ask(login.header(await this.#token(request.signal)));
    } catch (error) {
      throw this.#toApiError(error, request);
    }
  }

  async #token(signal: AbortSignal): Promise<string> {
    const token = (await this.target.login?.tokens.get(signal)) ?? '';
    if (!this.#secrets.includes(token)) this.#secrets.push(token);
    return token;
  }

  #parse<T extends z.ZodType>(text: string, schema: T, { purpose, exact }: ApiRequest): z.infer<T> {
    const notApi = (what: string, cause: unknown) =>
      this.target.errors.notApi({
        message: `${this.where} was asked to ${purpose}, but responded with ${what}.`,
        cause,
      });
    let value: unknown;
    try {
      value = exact ? parseVerbatim(text) : JSON.parse(text);
    } catch (cause) {
      throw notApi(isHtml(text) ? 'a page of HTML' : 'something that is not JSON', cause);
    }
    const parsed = schema.safeParse(value);
    if (!parsed.success) throw notApi('JSON in an unknown format', parsed.error);
    return parsed.data;
  }

  /** Converts an error status into one of the system's errors. Other errors are returned unchanged. */
  #toApiError(error: unknown, { purpose }: ApiRequest): unknown {
    if (!(error instanceof HttpStatusError)) return namingPeer(error, this.where, purpose);
    const { errors, who, parseErrorMessage } = this.target;
    const { status } = error;
    const serverMessage = `status ${status}: ${error.serverMessage(this.#secrets, parseErrorMessage)}`;
    const as = (make: ErrorFactory, message: string) => make({ message, cause: error });
    if (status === 401 || status === 403) {
      const reason = status === 401 ? 'is not logged in' : 'does not have permission';
      return as(
        errors.denied,
        `${this.where} refused to ${purpose}: ${who} ${reason} (${serverMessage}).`,
      );
    }
    if (status === 404) {
      return as(
        errors.unknown,
        `${this.where} could not ${purpose}: not found (${serverMessage}).`,
      );
    }
    if (status === 429) {
      const after = error.headers['retry-after'];
      const when = after === undefined ? '' : ` It asks to wait ${after} seconds.`;
      return as(
        errors.limited,
        `${this.where} has reached its request limit and did not ${purpose} (${serverMessage}).${when}`,
      );
    }
    if (status < 500)
      return as(errors.refused, `${this.where} refused to ${purpose} (${serverMessage}).`);
    return as(errors.failed, `${this.where} failed to ${purpose} (${serverMessage}).`);
  }
}

/** Posts a login on a separate connection. @throws the target's `ApiErrors`, `http.*` */
export async function postLogin<T extends z.ZodType>(
  target: JsonApiTarget,
  request: Pick<ApiCommand, 'path' | 'body'>,
  schema: T,
): Promise<z.infer<T>> {
  const api = new JsonApi(target);
  // Not cancellable, because several callers may wait for it. A login changes nothing, so it may be retried.
  const { signal } = new AbortController();
  const command = { ...request, purpose: 'log in', retryStatuses: [502, 503, 504], signal };
  const answer = await api.send({ ...command, method: 'POST' }, schema).finally(() => api.close());
  if (answer !== undefined) return answer;
  throw target.errors.notApi({ message: `${api.where} responds to the login without a token.` });
}

/** Returns a policy for `withRetries` that retries after these statuses and honors `Retry-After`. */
export function retryOnStatuses(statuses: readonly number[]) {
  return (error: unknown) =>
    error instanceof HttpStatusError && statuses.includes(error.status)
      ? { after: parseRetryAfter(error.headers['retry-after'], Date.now()) }
      : undefined;
}

/** For `catch`: returns undefined for status 404, and rethrows all other errors. */
export function ifNotFound(error: unknown): undefined {
  if (!hasHttpStatus(error, 404)) throw error;
}

/** Whether an error, or its cause, is a response with this status. */
export function hasHttpStatus(error: unknown, status: number): boolean {
  return (
    error instanceof Error && (isStatusError(error, status) || isStatusError(error.cause, status))
  );
}

function isStatusError(error: unknown, status: number): boolean {
  return error instanceof HttpStatusError && error.status === status;
}
