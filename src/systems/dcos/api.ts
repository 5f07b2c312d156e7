import type * as z from 'zod';
import { defined } from '../../core/defined';
import { hasCode, unlessCancelled, messageOf } from '../../core/errors';
import type { RunContext } from '../../core/ports';
import { isStatus, JsonApi } from '../shared/jsonApi';
import type { ApiCommand, ApiErrors } from '../shared/jsonApi';
import { PlatformTask } from '../shared/platformTask';
import type { Platform } from '../shared/platformTask';
import { dcosErrors } from './errors';
import type { DcosTarget } from './login';
import { expiryOf, tokensFor } from './login';
import { answerSchema, backupsSchema, errorWords, versionSchema } from './wire';
import type { WireBackup } from './wire';

const BACKUPS = '/system/v1/backup/v1';
const BUSY = /currently busy|lock is already held/i;
const MARATHON = '/service/marathon';
/** Errors that the open edition can cause. Naming the edition is then more useful than the error. */
const MAYBE_OPEN = /^dcos\.(badLogin|denied|noService|notDcos|tokenExpired)$/;

/** Errors that mean that nothing was started. */
const REFUSALS =
  /^dcos\.(refused|busy|denied|badLogin|tokenExpired|openEdition|noService|limited|unknownBackup|badConnection)$|^http\.(unreachable|tls\w*|redirected|badCaFile)$/;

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
      errors: errorsFor(login.kind === 'token'),
      words: errorWords,
      who: login.kind === 'token' ? 'the `token` in the configuration' : `"${login.uid}"`,
      login: {
        tokens: tokensFor(target),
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
  list(signal: AbortSignal, prefix?: string): Promise<WireBackup[]> {
    const query = prefix === undefined ? '' : `?prefix=${encoded(prefix)}`;
    const question = { path: `${BACKUPS}/list${query}`, purpose: 'list its backups', signal };
    return this.#ofService(signal, () => this.#api.get(question, backupsSchema));
  }

  /**
   * Returns the backup, or undefined if it is not listed. The API can only filter by prefix, which may match several.
   */
  async one(id: string, signal: AbortSignal): Promise<WireBackup | undefined> {
    return (await this.list(signal, id)).find((backup) => backup.id === id);
  }

  /** Requests a backup, without retrying. @returns the backup, if the response contains it @throws as `list` */
  create(label: string, signal: AbortSignal): Promise<WireBackup | undefined> {
    const path = `${BACKUPS}/create`;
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
  restore(id: string, signal: AbortSignal): Promise<WireBackup | undefined> {
    const path = `${BACKUPS}/restore`;
    return this.#command({ method: 'POST', path, purpose: `restore ${id}`, body: { id }, signal });
  }

  /** Requests the deletion of a backup, without retrying. @throws as `list` */
  async remove(id: string, signal: AbortSignal): Promise<void> {
    const path = `${BACKUPS}/delete`;
    await this.#command({ method: 'DELETE', path, purpose: `delete ${id}`, body: { id }, signal });
  }

  /** Needs no login. @throws `dcos.*`, `http.*` */
  async release(signal: AbortSignal): Promise<DcosRelease> {
    const path = '/dcos-metadata/dcos-version.json';
    const question = { path, purpose: 'report its version', signal, open: true };
    const { version, 'dcos-variant': variant } = await this.#api.get(question, versionSchema);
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
    return this.#told(() => this.#api.get({ path: MARATHON + path, purpose, signal }, schema));
  }

  /** Creates a task that follows work of the backup service. @param subject for messages: "the backup foo" */
  task(what: string, context: RunContext): PlatformTask {
    const { silence } = this.target;
    const platform: Platform = {
      name: 'DC/OS',
      where: this.where,
      next: 'list the backups to see its status',
      // These errors occur while Marathon, Admin Router or a master restarts.
      passing: /^dcos\.(failed|limited|notDcos|noService)$/,
      isRefusal: (error) => hasCode(error, REFUSALS),
      search: { looks: 3, patient: true },
      pauses: { first: Math.min(1000, silence / 50), longest: Math.min(15_000, silence / 10) },
      silence,
      silent: dcosErrors.silent,
    };
    return new PlatformTask(platform, what, context);
  }

  close(): Promise<void> {
    return this.#api.close();
  }

  #command(command: ApiCommand): Promise<WireBackup | undefined> {
    return this.#ofService(command.signal, () => this.#api.send(command, answerSchema));
  }

  /** Calls the backup service, and reports if it fails because this is the open edition. */
  async #ofService<T>(signal: AbortSignal, ask: () => Promise<T>): Promise<T> {
    try {
      return await this.#told(ask);
    } catch (error) {
      if (!hasCode(error, MAYBE_OPEN)) throw error;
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
  async #told<T>(ask: () => Promise<T>): Promise<T> {
    try {
      return await ask();
    } catch (error) {
      // The service does one thing at a time, and reports that with status 500.
      if (hasCode(error, 'dcos.failed') && BUSY.test(messageOf(error))) {
        throw dcosErrors.busy({
          message: `${this.where} is busy with another backup or restore.`,
          cause: error,
        });
      }
      const { login } = this.target;
      if (login.kind !== 'token' || !isStatus(error, 401)) throw error;
      const expires = expiryOf(login.token);
      if (expires === undefined || expires > Date.now()) throw error;
      throw dcosErrors.tokenExpired({
        message: `${this.where} no longer accepts the token in the configuration: it expired on ${new Date(expires).toISOString()}.`,
        cause: error,
      });
    }
  }
}

/** Encodes an ID prefix for a URL. It is cut at a lone UTF-16 surrogate, which can't be encoded. */
function encoded(prefix: string): string {
  return encodeURIComponent(prefix.replace(/\p{Surrogate}.*$/su, ''));
}

function errorsFor(hasToken: boolean): ApiErrors {
  return {
    denied: (occurrence) =>
      hasToken && isStatus(occurrence.cause, 401)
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
