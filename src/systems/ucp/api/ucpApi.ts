import { errorTable } from '../../../core/errors';
import { GO_PROXY_RULES } from '../../../host/network/proxy';
import { readBundleHost, readEngineTls, findTlsFiles } from '../../docker/engine/dockerFiles';
import { JsonApi, ifNotFound, postLogin } from '../../shared/http/jsonApi';
import { httpSettings, type HttpSettings } from '../../shared/http/settings';
import { TokenCache } from '../../shared/http/tokenCache';
import {
  apiBackupSchema,
  apiBackupsSchema,
  createdSchema,
  ucpErrorText,
  loginSchema,
  namesSchema,
  versionSchema,
  type ListedNames,
  type ApiBackup,
  type ApiBackupRequest,
} from './apiSchemas';
import type { UcpConnections } from './connections';
import { clusterTitle } from '../../../core/model/clusterTitle';

/** Errors of backups over the HTTP API, which are stored on a manager. */
export const ucpApiErrors = errorTable('ucp', {
  /**
   * The configuration for the HTTP API is incomplete: no address, a user without a password, or neither a user nor
   * a client bundle.
   */
  apiConnection: {
    category: 'usage',
    next: 'Correct the settings of the cluster in cluster-backup.jsonc.',
  },
  /** This user or certificate does not have permission: only administrators can make backups over the HTTP API. */
  apiDenied: {
    category: 'refused',
    next: 'Configure the name and password of an administrator in `apiUser` and `apiPassword`, or an administrator’s client bundle.',
  },
  /** UCP does not accept the user's name or password. */
  apiLogin: {
    category: 'refused',
    fix: 'enterSecrets',
    next: 'Correct `apiUser`, or enter the password for `apiPassword` again.',
  },
  /** The HTTP API of this UCP version does not support backups. */
  apiTooOld: {
    category: 'refused',
    next: 'Backups over the HTTP API need UCP 3.2 or newer. Back up in mode "container".',
  },
  /** The HTTP API of UCP limits the number of requests, and asked for a longer wait than Cluster Backup allows. */
  apiLimited: { category: 'failed', next: 'Try again later.' },
  /** The HTTP API of UCP refused the request. The message contains its text. */
  apiRefused: { category: 'refused', next: 'Change the value that UCP names, then try again.' },
  /** The HTTP API of UCP failed (status 5xx). */
  apiFailed: {
    category: 'failed',
    next: 'Check the log of the container ucp-controller for the cause.',
  },
  /** The server at this address does not respond like UCP or MKE. */
  notUcp: {
    category: 'failed',
    next: 'Check that `apiAddress` is the address of a UCP or MKE controller.',
  },
  /** No folder on the managers is configured for backups over the HTTP API. */
  noFolder: {
    category: 'usage',
    next: 'Set `apiFolder` to a folder on the managers that nobody:nogroup can write to.',
  },
  /** A backup on a manager failed. The message contains the reason that UCP reported. */
  hostedFailed: {
    category: 'failed',
    next: 'Fix the problem that UCP reports, e.g. the permissions of `apiFolder`, then try again.',
  },
  /** A backup over the HTTP API got no response for too long, or its state did not change. */
  hostedSilent: {
    category: 'failed',
    next: 'UCP may still be working: list the backups on the managers. To allow more time, raise `timeouts.silence`.',
  },
  /** UCP has no backup with this ID. */
  hostedUnknown: {
    category: 'usage',
    next: 'List the backups on the managers and choose one of them.',
  },
  /**
   * A backup on the managers can't be downloaded: it has not finished, it failed, or the engine of its manager is
   * not configured.
   */
  notFetchable: {
    category: 'refused',
    next: 'Add the engine of the manager that stores the backup to `engines`, or wait until the backup has finished.',
  },
  /** The file of a backup no longer exists on its manager. */
  hostedGone: {
    category: 'failed',
    next: 'Look for the file on that manager: UCP does not notice when a file is moved or deleted.',
  },
});

/** The address and credentials of the HTTP API. Contains a password: never log it. */
interface ApiTarget {
  http: HttpSettings;
  /** Undefined if the client certificate authenticates. */
  login: { user: string; password: string } | undefined;
}

/**
 * Resolves the connection to the HTTP API. The address is `apiAddress`, or that of the client bundle. The credentials
 * are a login, or the bundle's certificate. The server's certificate is always verified.
 *
 * @throws `ucp.apiConnection`, `docker.badBundle`, `docker.badConnection`, `http.badProxy`
 */
async function resolveApiTarget({ cluster, connection, env }: UcpConnections): Promise<ApiTarget> {
  const { apiAddress, apiUser, apiCaFile, clientBundle, timeouts } = connection;
  const bundle = clientBundle === undefined ? {} : await findTlsFiles(clientBundle);
  const address = apiAddress ?? (clientBundle && toHttpsUrl(await readBundleHost(clientBundle)));
  if (address === undefined || address === '') {
    throw ucpApiErrors.apiConnection({
      message: `Cluster "${cluster.name}" has no address for the HTTP API of UCP.`,
      next: 'Configure `apiAddress`, e.g. https://ucp.example.com, or a `clientBundle`.',
    });
  }
  const url = new URL(address);
  const password = cluster.secrets['apiPassword'];
  if (apiUser !== undefined && (password === undefined || password === '')) {
    throw ucpApiErrors.apiConnection({
      message: `Cluster "${cluster.name}" has an \`apiUser\`, but no \`apiPassword\`.`,
    });
  }
  const hasCertificate = bundle.cert !== undefined && bundle.key !== undefined;
  if (apiUser === undefined && !hasCertificate) {
    throw ucpApiErrors.apiConnection({
      message: `Cluster "${cluster.name}" has no login for ${url.origin}: neither an \`apiUser\` nor a client bundle with a certificate.`,
    });
  }
  const where = `${clusterTitle('UCP', cluster.name)} at ${url.origin}`;
  const files = {
    ca: apiCaFile ?? bundle.ca,
    ...(apiUser === undefined && { cert: bundle.cert, key: bundle.key }),
  };
  const tls = await readEngineTls(where, files);
  return {
    http: httpSettings({ address, where, tls, timeouts, proxyRules: GO_PROXY_RULES }, env),
    login: apiUser === undefined ? undefined : { user: apiUser, password: password ?? '' },
  };
}

/** The controller serves the Docker API and its HTTP API on the same port. */
function toHttpsUrl(host: string): string | undefined {
  const [, rest] = /^(?:tcp|https):\/\/(.+)$/.exec(host) ?? [];
  const address = `https://${rest ?? ''}`;
  return rest !== undefined && URL.canParse(address) ? address : undefined;
}

const MAX_NAMES = 1000;

/** Maps failed responses to our errors. */
const API_ERRORS = {
  denied: ucpApiErrors.apiDenied,
  unknown: ucpApiErrors.apiTooOld,
  limited: ucpApiErrors.apiLimited,
  refused: ucpApiErrors.apiRefused,
  failed: ucpApiErrors.apiFailed,
  notApi: ucpApiErrors.notUcp,
};

/**
 * Client for the HTTP API of UCP 3.2 and later, and of MKE (docker/docs ee/admin/backup/back-up-ucp.md). The token is
 * kept in memory only. It has no known expiry, so it is renewed once when it is rejected.
 */
export class UcpApi {
  readonly where: string;
  readonly #api: JsonApi;

  constructor({ http, login }: ApiTarget) {
    this.where = http.where;
    this.#api = new JsonApi({
      http,
      errors: API_ERRORS,
      parseErrorMessage: ucpErrorText,
      who: login === undefined ? 'the client certificate' : `"${login.user}"`,
      secrets: login === undefined ? [] : [login.password],
      ...(login !== undefined && {
        login: {
          tokens: new TokenCache(() => logIn(http, login), 0),
          header: (token: string) => ({ authorization: `Bearer ${token}` }),
        },
      }),
    });
  }

  /** Lists all backups. @throws `ucp.api*`, `ucp.notUcp`, `http.*` */
  list(signal: AbortSignal): Promise<ApiBackup[]> {
    const question = { path: '/api/ucp/backups', purpose: 'list its backups', signal };
    return this.#api.get(question, apiBackupsSchema);
  }

  /** Returns the backup, or undefined if it does not exist. @throws `ucp.api*`, `ucp.notUcp`, `http.*` */
  findBackup(id: string, signal: AbortSignal): Promise<ApiBackup | undefined> {
    const path = `/api/ucp/backup/${encodeURIComponent(id)}`;
    const purpose = `show the status of backup ${id}`;
    return this.#api.get({ path, purpose, signal }, apiBackupSchema).catch(ifNotFound);
  }

  /**
   * Requests a backup. Retries only after a rate limit (429).
   *
   * @returns the backup's ID, if the response contains it
   * @throws `ucp.apiRefused` with UCP's message, `ucp.api*`, `http.*`
   */
  create(request: ApiBackupRequest, signal: AbortSignal): Promise<string | undefined> {
    const { passphrase } = request;
    return this.#api.send(
      {
        method: 'POST',
        path: '/api/ucp/backup',
        purpose: 'make a backup',
        body: request,
        secrets: passphrase === undefined ? [] : [passphrase],
        signal,
      },
      createdSchema,
    );
  }

  /** Returns the version of UCP, or undefined if the response only describes an engine. @throws as `list` */
  async version(signal: AbortSignal): Promise<string | undefined> {
    const question = { path: '/version', purpose: 'report its version', signal };
    const answer = await this.#api.get(question, versionSchema);
    const component = answer.Components?.find(({ Name }) =>
      /universal control plane|mirantis kubernetes engine|^(ucp|mke)$/i.test(Name ?? ''),
    );
    const [, ucpVersion] = /^(?:ucp|mke)\/(.+)$/.exec(answer.Version ?? '') ?? [];
    const [version] = /^\d+\.\d+\.\d+[\w.+-]*$/.exec(component?.Version ?? ucpVersion ?? '') ?? [];
    return version;
  }

  /** @throws as `list` */
  accounts(filter: 'users' | 'orgs', signal: AbortSignal): Promise<ListedNames> {
    const path = `/accounts/?filter=${filter}&limit=${MAX_NAMES}`;
    return this.#api.get({ path, purpose: 'list its accounts', signal }, namesSchema);
  }

  /** @throws as `list` */
  teams(organization: string, signal: AbortSignal): Promise<ListedNames> {
    const path = `/accounts/${encodeURIComponent(organization)}/teams?limit=${MAX_NAMES}`;
    return this.#api.get({ path, purpose: 'list its teams', signal }, namesSchema);
  }

  close(): Promise<void> {
    return this.#api.close();
  }
}

/** Opens the HTTP API for one action. */
export async function withApi<T>(
  ucp: UcpConnections,
  run: (api: UcpApi) => Promise<T>,
): Promise<T> {
  const api = new UcpApi(await resolveApiTarget(ucp));
  return run(api).finally(() => api.close());
}

/** @throws `ucp.apiLogin`, `ucp.api*`, `ucp.notUcp`, `http.*` */
async function logIn(
  http: ApiTarget['http'],
  { user, password }: NonNullable<ApiTarget['login']>,
): Promise<{ value: string }> {
  const { apiLogin } = ucpApiErrors;
  const errors = { ...API_ERRORS, denied: apiLogin, refused: apiLogin };
  const target = {
    http,
    errors,
    parseErrorMessage: ucpErrorText,
    who: `"${user}"`,
    secrets: [password],
  };
  const request = { path: '/auth/login', body: { username: user, password } };
  return { value: (await postLogin(target, request, loginSchema)).auth_token };
}
