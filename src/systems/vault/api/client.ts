import * as z from 'zod';
import { messageOf } from '../../../core/errors';
import { parseJson } from '../../../core/util/parseJson';
import type { HttpReply, HttpSettings, HttpUpload } from '../../shared/http/client';
import {
  type ApiCommand,
  type ApiErrors,
  type ApiRequest,
  hasHttpStatus,
  JsonApi,
} from '../../shared/http/jsonApi';
import type { Tokens } from '../../shared/http/tokenCache';
import { sealedAdvice, vaultErrors } from '../errors';

const API_ERRORS: ApiErrors = {
  denied: vaultErrors.denied,
  unknown: vaultErrors.refused,
  limited: vaultErrors.failed,
  refused: vaultErrors.refused,
  failed: vaultErrors.failed,
  notApi: vaultErrors.notVault,
};

const errorsSchema = z.object({ errors: z.array(z.string()) });

/** Talks to one server. The cause of an error is the `HttpStatusError`, if the server responded. */
export class VaultClient {
  #api: Promise<JsonApi> | undefined;

  /** @param where for messages: `Vault "prod" at https://10.0.0.1:8200` */
  constructor(
    readonly clusterName: string,
    readonly address: string,
    readonly where: string,
    private readonly loadSettings: () => Promise<HttpSettings>,
    private readonly tokens: Tokens,
  ) {}

  get<T extends z.ZodType>(request: ApiRequest, schema: T): Promise<z.infer<T>> {
    return this.#ask(request, (api) => api.get(request, schema));
  }

  /** @returns undefined if the response is empty */
  send<T extends z.ZodType>(command: ApiCommand, schema: T): Promise<z.infer<T> | undefined> {
    return this.#ask(command, (api) => api.send(command, schema));
  }

  stream(request: ApiRequest & Pick<HttpUpload, 'headersTimeout'>): Promise<HttpReply> {
    return this.#ask(request, (api) => api.download(request));
  }

  /** Posts a file, once. */
  upload(request: ApiRequest & Omit<HttpUpload, 'headers' | 'contentType'>): Promise<void> {
    return this.#ask(request, (api) =>
      api.upload({ method: 'POST', contentType: 'application/octet-stream', ...request }),
    );
  }

  async close(): Promise<void> {
    await (await this.#api?.catch(() => undefined))?.close();
  }

  async #open(): Promise<JsonApi> {
    const http = await this.loadSettings().catch((error: unknown) => {
      // An unreadable file may be readable next time.
      this.#api = undefined;
      throw error;
    });
    return new JsonApi({
      http,
      errors: API_ERRORS,
      parseErrorMessage: (text) =>
        parseJson(text, errorsSchema)
          ?.errors.join(' ')
          .replace(/\d+ errors? occurred:\s+\* /, '')
          .replace(/\s+\* /g, '; '),
      who: 'the token',
      login: { tokens: this.tokens, header: (token) => ({ 'x-vault-token': token }) },
      secrets: [],
    });
  }

  async #ask<T>({ purpose }: ApiRequest, ask: (api: JsonApi) => Promise<T>): Promise<T> {
    try {
      return await ask(await (this.#api ??= this.#open()));
    } catch (error) {
      const reports = (status: number, text: RegExp) =>
        hasHttpStatus(error, status) && text.test(messageOf(error));
      const because = (reason: string) => ({
        message: `${this.where} did not ${purpose}: ${reason}.`,
        cause: error instanceof Error ? error.cause : undefined,
      });
      if (reports(403, /invalid token/)) {
        throw vaultErrors.tokenInvalid(
          because('the token has expired, was revoked, or belongs to another cluster'),
        );
      }
      if (reports(503, /is sealed/))
        throw vaultErrors.sealed({
          ...because('the server is sealed'),
          next: sealedAdvice(this.clusterName),
        });
      throw error;
    }
  }
}
