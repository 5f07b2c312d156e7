import type * as z from 'zod';
import { defined } from '../../../core/util/defined';
import { hasCode, unlessCancelled, messageOf } from '../../../core/errors';
import type { RunContext } from '../../../core/ports';
import { type ApiCommand, type ApiErrors, hasHttpStatus, JsonApi } from '../../shared/http/jsonApi';
import { type Platform, PlatformTask } from '../../shared/platformTask';
import { dcosErrors } from '../errors';
import { type DcosTarget, dcosTokenKeeper, tokenExpiryOf } from './login';
import {
  type ApiBackup,
  backupsSchema,
  commandResponseSchema,
  dcosErrorText,
  versionSchema,
} from './apiSchemas';

const BACKUP_API_PATH = '/system/v1/backup/v1';
const BUSY_MESSAGE = /currently busy|lock is already held/i;
const MARATHON_PATH = '/service/marathon';
/** Errors that the open edition can cause. Naming the edition is then more useful than the error. */
const OPEN_EDITION_CODES = /^dcos\.(badLogin|denied|noService|notDcos|tokenExpired)$/;

/** Errors that mean that nothing was started. */
const REFUSAL_CODES =
  /^dcos\.(refused|busy|denied|badLogin|tokenExpired|openEdition|noService|limited|unknownBackup|badConnection)$|^http\.(unreachable|tls\w*|redirected|badCaFile|badProxy|proxyRefused)$/;
/** How long Admin Router may return errors after a backup or restore has restarted Marathon. Our estimate. */
const MARATHON_RESTART_MS = 120_000;

/** The version and edition of DC/OS. Reading them needs no login. */
export interface DcosRelease {
  version?: string;
  /** `enterprise` or `open`. */
  variant?: string;
}

/** Client for DC/OS through Admin Router: the backup service (`/system/v1/backup/v1`), Marathon and the version. */
export class DcosApi {
  readonly where: string;
  readonly #api: JsonApi;

  constructor(private readonly target: DcosTarget) {
    const { http, login } = target;
    this.where = http.where;
    this.#api = new JsonApi({
      http,
      errors: apiErrorsFor(login.kind === 'token'),
      parseErrorMessage: dcosErrorText,
      who: login.kind === 'token' ? 'the `token` in the configuration' : `"${login.uid}"`,
      login: {
        tokens: dcosTokenKeeper(target),
        header: (token) => ({ authorization: `token=${token}` }),
      },
      secrets: secretsOf(target),
    });
  }

  /**
   * Lists the backups.
   *
   * @param prefix of the IDs; default: all backups
   * @throws `dcos.*`, `http.*`
   */
  list(signal: AbortSignal, prefix?: string): Promise<ApiBackup[]> {
    const query = prefix === undefined ? '' : `?prefix=${encodePrefix(prefix)}`;
    const request = {
      path: `${BACKUP_API_PATH}/list${query}`,
      purpose: 'list its backups',
      signal,
    };
    return this.#callBackupService(signal, () => this.#api.get(request, backupsSchema));
  }

  /**
   * Returns the backup, or undefined if it is not listed. The API can only filter by prefix, which may match several.
   */
  async findBackup(id: string, signal: AbortSignal): Promise<ApiBackup | undefined> {
    return (await this.list(signal, id)).find((backup) => backup.id === id);
  }

  /** Requests a backup, without retrying. @returns the backup, if the response contains it @throws as `list` */
  create(label: string, signal: AbortSignal): Promise<ApiBackup | undefined> {
    const path = `${BACKUP_API_PATH}/create`;
    return this.#command({
      method: 'POST',
      path,
      purpose: 'make a backup',
      body: { label },
      signal,
    });
  }

  /**
   * Requests a restore, without retrying. @returns the backup or the restore, if the response contains one @throws as
   * `list`
   */
  restore(id: string, signal: AbortSignal): Promise<ApiBackup | undefined> {
    const path = `${BACKUP_API_PATH}/restore`;
    return this.#command({ method: 'POST', path, purpose: `restore ${id}`, body: { id }, signal });
  }

  /** Requests the deletion of a backup, without retrying. @throws as `list` */
  async remove(id: string, signal: AbortSignal): Promise<void> {
    const path = `${BACKUP_API_PATH}/delete`;
    await this.#command({ method: 'DELETE', path, purpose: `delete ${id}`, body: { id }, signal });
  }

  /** Needs no login. @throws `dcos.*`, `http.*` */
  async release(signal: AbortSignal): Promise<DcosRelease> {
    const path = '/dcos-metadata/dcos-version.json';
    const request = { path, purpose: 'report its version', signal, open: true };
    const { version, 'dcos-variant': variant } = await this.#api.get(request, versionSchema);
    return defined({ version, variant });
  }

  /**
   * Asks the root Marathon.
   *
   * @param path below `/service/marathon`, with its query: `/v2/info`
   * @param purpose for messages: "list Marathon's groups"
   * @throws `dcos.*`, `http.*`
   */
  marathon<T extends z.ZodType>(
    path: string,
    purpose: string,
    schema: T,
    signal: AbortSignal,
  ): Promise<z.infer<T>> {
    return this.#withSpecificErrors(() =>
      this.#api.get({ path: MARATHON_PATH + path, purpose, signal }, schema),
    );
  }

  /** Creates a task that follows work of the backup service. @param subject for messages: "the backup foo" */
  task(subject: string, context: RunContext): PlatformTask {
    const { silence } = this.target;
    const platform: Platform = {
      name: 'DC/OS',
      where: this.where,
      next: 'list the backups to see its status',
      // These errors occur while Marathon, Admin Router or a master restarts.
      transientCodes: /^dcos\.(failed|limited|notDcos|noService)$/,
      expectedOutageMs: Math.min(MARATHON_RESTART_MS, silence / 2),
      isRefusal: (error) => hasCode(error, REFUSAL_CODES),
      search: { attempts: 3, patient: true },
      pauses: { first: Math.min(1000, silence / 50), longest: Math.min(15_000, silence / 10) },
      stallTimeoutMs: silence,
      silent: dcosErrors.silent,
    };
    return new PlatformTask(platform, subject, context);
  }

  close(): Promise<void> {
    return this.#api.close();
  }

  #command(command: ApiCommand): Promise<ApiBackup | undefined> {
    return this.#callBackupService(command.signal, () =>
      this.#api.send(command, commandResponseSchema),
    );
  }

  /** Calls the backup service, and reports if it fails because this is the open edition. */
  async #callBackupService<T>(signal: AbortSignal, ask: () => Promise<T>): Promise<T> {
    try {
      return await this.#withSpecificErrors(ask);
    } catch (error) {
      if (!hasCode(error, OPEN_EDITION_CODES)) throw error;
      const release = await this.release(signal).catch(unlessCancelled((): DcosRelease => ({})));
      if (release.variant !== 'open') throw error;
      const version = release.version === undefined ? '' : ` ${release.version}`;
      throw dcosErrors.openEdition({
        message: `${this.where} is the open edition of DC/OS${version}: it has no backup service.`,
        cause: error,
      });
    }
  }

  /** Sends a request, and throws a more specific error for a busy service or an expired token. */
  async #withSpecificErrors<T>(ask: () => Promise<T>): Promise<T> {
    try {
      return await ask();
    } catch (error) {
      // The service does one thing at a time, and reports that with status 500.
      if (hasCode(error, 'dcos.failed') && BUSY_MESSAGE.test(messageOf(error))) {
        throw dcosErrors.busy({
          message: `${this.where} is busy with another backup or restore.`,
          cause: error,
        });
      }
      const { login } = this.target;
      if (login.kind !== 'token' || !hasHttpStatus(error, 401)) throw error;
      const expires = tokenExpiryOf(login.token);
      if (expires === undefined || expires > Date.now()) throw error;
      throw dcosErrors.tokenExpired({
        message: `${this.where} no longer accepts the token in the configuration: it expired on ${new Date(expires).toISOString()}.`,
        cause: error,
      });
    }
  }
}

/** Encodes an ID prefix for a URL. It is cut at a lone UTF-16 surrogate, which can't be encoded. */
function encodePrefix(prefix: string): string {
  return encodeURIComponent(prefix.replace(/\p{Surrogate}.*$/su, ''));
}

function apiErrorsFor(hasToken: boolean): ApiErrors {
  return {
    denied: (occurrence) =>
      hasToken && hasHttpStatus(occurrence.cause, 401)
        ? dcosErrors.tokenExpired(occurrence)
        : dcosErrors.denied(occurrence),
    unknown: dcosErrors.noService,
    limited: dcosErrors.limited,
    refused: dcosErrors.refused,
    failed: dcosErrors.failed,
    notApi: dcosErrors.notDcos,
  };
}

function secretsOf({ login }: DcosTarget): string[] {
  if (login.kind === 'password') return [login.password];
  return [login.kind === 'token' ? login.token : login.privateKey];
}
