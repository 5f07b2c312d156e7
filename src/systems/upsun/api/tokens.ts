import * as z from 'zod';
import { parseJson } from '../../../core/util/parseJson';
import { basicAuth } from '../../shared/http/basicAuth';
import { HttpClient, type HttpSettings, HttpStatusError } from '../../shared/http/client';
import { retryOnStatuses } from '../../shared/http/jsonApi';
import { withRetries } from '../../shared/http/retryPolicy';
import { sharedTokenCache, type Token, TokenCache } from '../../shared/http/tokenCache';
import { upsunErrors } from '../errors';
import { tokenSchema } from './apiSchemas';

/** A token is valid for 900 seconds. It is not used in its last minute. */
const RENEW_MARGIN_MS = 60_000;
/** The vendor's own clients authenticate with this name and no password. */
const CLIENT_AUTHORIZATION = basicAuth('platform-api-user:');
/** Requesting an access token twice is harmless. */
const RETRY_STATUSES = [429, 502, 503, 504];

/** Provides access tokens for an API token. All users of that token and address share one access token. */
export function upsunTokenKeeper(settings: HttpSettings, apiToken: string): TokenCache {
  const { origin, pathPrefix, proxy } = settings;
  return sharedTokenCache(
    ['upsun', origin, pathPrefix, proxy?.url.href ?? '', apiToken],
    () => new TokenCache(() => exchangeApiToken(settings, apiToken), RENEW_MARGIN_MS),
  );
}

/**
 * Exchanges an API token for an access token, as the vendor's oauth-provider does.
 *
 * @throws `upsun.badToken`, `upsun.limited`, `upsun.apiFailed`, `upsun.notApi`, `http.*`
 */
async function exchangeApiToken(settings: HttpSettings, apiToken: string): Promise<Token> {
  const http = new HttpClient(settings);
  const form = Buffer.from(
    new URLSearchParams({ grant_type: 'api_token', api_token: apiToken }).toString(),
  );
  // Several callers share this request, so none can cancel it. The connection's timeouts limit it.
  const { signal } = new AbortController();
  const requestedAt = Date.now();
  const requestToken = async () => {
    const { text } = await http.put({
      method: 'POST',
      path: '/oauth2/token',
      headers: { authorization: CLIENT_AUTHORIZATION, accept: 'application/json' },
      body: form,
      contentType: 'application/x-www-form-urlencoded',
      signal,
    });
    return text;
  };
  try {
    const answer = await withRetries(requestToken, retryOnStatuses(RETRY_STATUSES), signal);
    return parseTokenResponse(answer, requestedAt, settings.where);
  } catch (error) {
    throw toTokenError(error, settings.where, apiToken);
  } finally {
    await http.close();
  }
}

function parseTokenResponse(answer: string, requestedAt: number, where: string): Token {
  const parsed = parseJson(answer, tokenSchema);
  if (parsed === undefined) {
    // No cause is attached, because it could quote the token.
    throw upsunErrors.notApi({
      message: `${where} was asked for an access token, but responded with something else.`,
      next: 'Check `authAddress`: https://auth.upsun.com, or https://auth.api.platform.sh.',
    });
  }
  const { access_token: token, expires_in: seconds } = parsed;
  return {
    value: token,
    ...(seconds !== undefined && { expires: requestedAt + seconds * 1000 }),
  };
}

function toTokenError(error: unknown, where: string, apiToken: string): unknown {
  if (!(error instanceof HttpStatusError)) return error;
  const { status } = error;
  const words = error.serverMessage([apiToken], (text) => upsunErrorText(text) ?? '');
  const statusText = `status ${status}: ${words}`;
  if (status === 429) {
    const after = error.headers['retry-after'];
    const when = after === undefined ? '' : ` It asks to wait ${after} seconds.`;
    return upsunErrors.limited({
      message: `${where} has reached its limit for access tokens (${statusText}).${when}`,
      cause: error,
    });
  }
  if (status === 400 || status === 401 || status === 403) {
    return upsunErrors.badToken({
      message: `${where} does not accept the API token (${statusText}).`,
    });
  }
  const message = `${where} failed to provide an access token (${statusText}).`;
  return status === 404
    ? upsunErrors.notApi({
        message,
        next: 'Check `authAddress`: https://auth.upsun.com, or https://auth.api.platform.sh.',
      })
    : upsunErrors.apiFailed({ message, cause: error });
}

/** Extracts the message of an error response, if it has the API's form. */
export function upsunErrorText(text: string): string | undefined {
  const fields = parseJson(text, z.looseObject({})) ?? {};
  const { error, error_description: more, message, title, detail } = fields;
  const words = [error, more, message, title, detail].filter(
    (word): word is string => typeof word === 'string' && word !== '',
  );
  const [first] = words;
  if (first !== undefined) return [...new Set(words)].slice(0, 2).join(': ');
  // Validation errors for the fields of the request.
  return typeof detail === 'object' && detail !== null ? JSON.stringify(detail) : undefined;
}
