import type * as z from 'zod';
import { type ClusterBackupError, type ErrorFactory, hasCode } from '../../../core/errors';
import type { ConnectedCluster } from '../../../core/ports';
import { tryParse } from '../../../core/util/catchErrors';
import { parseExact, stringifyExact } from '../../shared/exactJson';
import {
  HttpClient,
  type HttpReply,
  type HttpRequest,
  HttpStatusError,
  type HttpUpload,
} from '../../shared/http/client';
import { ifNotFound } from '../../shared/http/jsonApi';
import type { Environment } from '../../shared/http/settings';
import { nomadErrors } from '../errors';
import { loadHttpSettings, type NomadTarget, resolveTarget } from './connection';

export const SNAPSHOT_PATH = '/v1/operator/snapshot';

export interface NomadRequest extends Omit<HttpRequest, 'path'> {
  /** For messages: "list its jobs". */
  purpose: string;
  /** For the message of a refusal: "a management token". */
  needs?: string;
}

type NomadText = Omit<HttpReply, 'body'> & { text: string };

/**
 * A client for Nomad's HTTP API. Integers beyond 2^53 are bigints. Error statuses become `nomad.*`, with the
 * `HttpStatusError` as their cause.
 */
export class NomadClient {
  private constructor(
    readonly target: NomadTarget,
    readonly http: HttpClient,
  ) {}

  static async open(cluster: ConnectedCluster, env: Environment): Promise<NomadClient> {
    const target = resolveTarget(cluster, env);
    return new NomadClient(target, new HttpClient(await loadHttpSettings(target, env)));
  }

  text(path: string, request: NomadRequest): Promise<NomadText> {
    return this.#ask(path, request, (all) => this.http.getText(all));
  }

  async json<T extends z.ZodType>(
    path: string,
    schema: T,
    request: NomadRequest,
  ): Promise<z.infer<T>> {
    return this.parse((await this.text(path, request)).text, schema, request);
  }

  /** Like `json`, but returns undefined for status 404. */
  find<T extends z.ZodType>(
    path: string,
    schema: T,
    request: NomadRequest,
  ): Promise<z.infer<T> | undefined> {
    return this.json(path, schema, request).catch(ifNotFound);
  }

  stream(path: string, request: NomadRequest): Promise<HttpReply> {
    return this.#ask(path, request, (all) => this.http.get(all));
  }

  /** Sends a value as JSON, without retries. */
  send(
    method: 'PUT' | 'POST' | 'DELETE',
    path: string,
    value: unknown,
    request: NomadRequest,
  ): Promise<NomadText> {
    const body = Buffer.from(value === undefined ? '' : stringifyExact(value));
    return this.#ask(path, request, (all) =>
      this.http.put({ ...all, method, body, contentType: 'application/json' }),
    );
  }

  /** @throws HttpStatusError, so that the caller can tell whether the restore has started */
  async sendSnapshot(upload: Omit<HttpUpload, 'path' | 'contentType'>): Promise<void> {
    await this.http.put({
      ...upload,
      path: SNAPSHOT_PATH,
      query: { region: this.target.region },
      contentType: 'application/octet-stream',
      headersTimeout: this.target.timeouts.apply * 1000,
    });
  }

  /** The error has no cause, which could quote a secret from the response. */
  parse<T extends z.ZodType>(
    text: string,
    schema: T,
    { purpose }: Pick<NomadRequest, 'purpose'>,
  ): z.infer<T> {
    const parsed = schema.safeParse(tryParse(() => parseExact(text)));
    if (parsed.success) return parsed.data;
    throw nomadErrors.notNomad({
      message: `${this.target.where} was asked to ${purpose}, but responded in an unknown format.`,
    });
  }

  toNomadError(
    cause: HttpStatusError,
    { purpose, needs }: Pick<NomadRequest, 'purpose' | 'needs'>,
  ): ClusterBackupError {
    const { where, token, httpAuth } = this.target;
    const { status } = cause;
    // The response to a failed check-and-set contains the variable's current value.
    if (status === 409) cause = new HttpStatusError(status, cause.headers, 'conflict');
    const text = cause.serverMessage([token ?? [], httpAuth ?? []].flat());
    const as = (make: ErrorFactory, reason = '') =>
      make({ message: `${where} did not ${purpose}${reason} (status ${status}: ${text}).`, cause });
    if (status === 401) return as(nomadErrors.refused, ': `httpAuth` is missing or wrong');
    if (
      status === 403 ||
      /ACL token (not found|expired)|missing secret id|Permission denied$/.test(text)
    ) {
      const reason =
        token === undefined
          ? 'no token is set (NOMAD_TOKEN applies only to the cluster at NOMAD_ADDR)'
          : 'the token is not valid, or lacks a permission';
      return as(
        nomadErrors.denied,
        `: ${reason}${needs === undefined ? '' : `. This needs ${needs}`}`,
      );
    }
    if (/No cluster leader/i.test(text)) return as(nomadErrors.noLeader);
    if (/No path to region/i.test(text)) return as(nomadErrors.wrongRegion);
    if (/cannot take snapshot now/.test(text))
      return as(nomadErrors.needsWrite, ': nothing was written since a server joined or left');
    if (/HTTP request to an HTTPS server/.test(text))
      return as(nomadErrors.badConnection, ': the address must start with https://');
    return as(status < 500 ? nomadErrors.refused : nomadErrors.serverError);
  }

  close(): Promise<void> {
    return this.http.close();
  }

  async #ask<T>(
    path: string,
    request: NomadRequest,
    send: (all: HttpRequest) => Promise<T>,
  ): Promise<T> {
    try {
      return await send({
        ...request,
        path,
        query: { region: this.target.region, ...request.query },
      });
    } catch (error) {
      throw error instanceof HttpStatusError ? this.toNomadError(error, request) : error;
    }
  }
}

/** For `catch`: returns undefined if the token may not read something. */
export function ifDenied(error: unknown): undefined {
  if (!hasCode(error, 'nomad.denied')) throw error;
}
