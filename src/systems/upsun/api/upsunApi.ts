import type * as z from 'zod';
import { hasCode } from '../../../core/errors';
import type { RunContext } from '../../../core/ports';
import type { HttpReply, HttpSettings } from '../../shared/http/client';
import { JsonApi, ifNotFound } from '../../shared/http/jsonApi';
import { type Platform, PlatformTask } from '../../shared/platformTask';
import { explainMissingProject, upsunErrors } from '../errors';
import { encodePath, linkToApiPath } from './links';
import { upsunTokenKeeper, upsunErrorText } from './tokens';
import {
  acceptedSchema,
  activitiesSchema,
  activitySchema,
  backupSchema,
  backupsSchema,
  capabilitiesSchema,
  certificateSchema,
  type Deployment,
  deploymentSchema,
  type Environment,
  environmentSchema,
  environmentsSchema,
  type Project,
  type ProjectCapabilities,
  projectSchema,
  type ProjectSettings,
  projectSettingsSchema,
  type UpsunActivity,
  type UpsunBackup,
  variablesSchema,
} from './apiSchemas';

/** After these errors, the platform may still have started the work. */
const UNCERTAIN_CODES = /^(http\.(timeout|reset|cut|stalled)|upsun\.(apiFailed|notApi))$/;

export interface UpsunTarget {
  api: HttpSettings;
  auth: HttpSettings;
  /** The API token. It is sent only to the `auth` address. */
  token: string;
  /** Undefined while the user is still choosing a project. */
  project: string | undefined;
  /** Name of the cluster, for messages. */
  cluster: string;
  /** In seconds, as in the configuration. */
  timeouts: { idle: number; silence: number };
}

/** Selects activities of the whole project, or of one environment. */
export interface ActivityFilter {
  environment?: string;
  types: readonly string[];
  states?: readonly string[];
  count?: number;
}

/** Client for the REST API calls that backups need. Links are always followed at the configured address. */
export class UpsunApi {
  readonly where: string;
  readonly timeouts: UpsunTarget['timeouts'];
  readonly #json: JsonApi;
  readonly #auth: JsonApi;

  constructor(private readonly target: UpsunTarget) {
    const { api, auth, token } = target;
    this.where = api.where;
    this.timeouts = target.timeouts;
    const clientOf = (http: HttpSettings) =>
      new JsonApi({
        http,
        errors: {
          denied: upsunErrors.denied,
          unknown: upsunErrors.unknown,
          limited: upsunErrors.limited,
          refused: upsunErrors.refused,
          failed: upsunErrors.apiFailed,
          notApi: upsunErrors.notApi,
        },
        parseErrorMessage: upsunErrorText,
        who: 'the API token',
        login: {
          tokens: upsunTokenKeeper(auth, token),
          header: (access) => ({ authorization: `Bearer ${access}` }),
        },
        secrets: [token],
      });
    this.#json = clientOf(api);
    this.#auth = clientOf(auth);
  }

  /** Path of the project, encoded. @throws `upsun.badConnection` */
  get project(): string {
    const { project, cluster } = this.target;
    if (project !== undefined) return encodePath('projects', project);
    throw upsunErrors.badConnection({
      message: `Cluster "${cluster}" has no \`project\` in the configuration.`,
    });
  }

  /** The ID of the project; empty while none is chosen. */
  get projectId(): string {
    return this.target.project ?? '';
  }

  /** Path of an environment, encoded. */
  environment(id: string): string {
    return this.project + encodePath('environments', id);
  }

  /** Converts a link to a path at the configured address. */
  path(href: string): string {
    return linkToApiPath(href, this.target.api.pathPrefix);
  }

  get<T extends z.ZodType>(
    path: string,
    schema: T,
    purpose: string,
    signal: AbortSignal,
  ): Promise<z.infer<T>> {
    return this.#json.get({ path, purpose, signal }, schema);
  }

  /** Sends a request without retrying. Returns the activities that the response names. */
  async send(
    method: 'POST' | 'PATCH' | 'DELETE',
    path: string,
    body: unknown,
    purpose: string,
    signal: AbortSignal,
    secrets: readonly string[] = [],
  ): Promise<UpsunActivity[]> {
    const command = { method, path, body, purpose, signal, secrets };
    return (await this.#json.send(command, acceptedSchema))?._embedded?.activities ?? [];
  }

  stream(path: string, purpose: string, signal: AbortSignal): Promise<HttpReply> {
    return this.#json.stream({ path, purpose, signal });
  }

  readProject(signal: AbortSignal): Promise<Project> {
    return this.get(this.project, projectSchema, 'show the project', signal).catch(
      (error: unknown) => explainMissingProject(error, this.target.cluster),
    );
  }

  readCapabilities(signal: AbortSignal): Promise<ProjectCapabilities> {
    const path = `${this.project}/capabilities`;
    return this.get(path, capabilitiesSchema, 'list what the project supports', signal);
  }

  /** Reads the project's settings, with the limits for backups. */
  readSettings(signal: AbortSignal): Promise<ProjectSettings> {
    const path = `${this.project}/settings`;
    return this.get(path, projectSettingsSchema, "show the project's settings", signal);
  }

  environments(signal: AbortSignal): Promise<Environment[]> {
    const path = `${this.project}/environments`;
    return this.get(path, environmentsSchema, 'list the environments', signal).catch(
      (error: unknown) => explainMissingProject(error, this.target.cluster),
    );
  }

  readEnvironment(id: string, signal: AbortSignal): Promise<Environment> {
    return this.get(this.environment(id), environmentSchema, `show environment ${id}`, signal);
  }

  deployment(environment: string, signal: AbortSignal): Promise<Deployment> {
    const path = `${this.environment(environment)}/deployments/current`;
    return this.get(path, deploymentSchema, `show the deployment of ${environment}`, signal);
  }

  /** @param owner the path of the project or of an environment */
  variables(owner: string, signal: AbortSignal) {
    return this.get(`${owner}/variables`, variablesSchema, 'list the variables', signal);
  }

  /** Returns a short-lived ssh certificate for a public key (upsun/cli, SshCert/Certifier.php). */
  async certify(key: string, signal: AbortSignal): Promise<string> {
    const request = { path: '/ssh', body: { key }, purpose: 'sign an ssh key', signal };
    const signed = await this.#auth.send(
      { ...request, method: 'POST', retryStatuses: [502, 503, 504] },
      certificateSchema,
    );
    if (signed !== undefined) return signed.certificate;
    throw upsunErrors.notApi({ message: `${this.#auth.where} returned no ssh certificate.` });
  }

  backups(environment: string, signal: AbortSignal): Promise<UpsunBackup[]> {
    const path = `${this.environment(environment)}/backups`;
    return this.get(path, backupsSchema, `list the backups of ${environment}`, signal);
  }

  /** @returns undefined if there is no backup with this ID */
  backup(environment: string, id: string, signal: AbortSignal): Promise<UpsunBackup | undefined> {
    const path = this.environment(environment) + encodePath('backups', id);
    return this.get(path, backupSchema, `show the backup ${id}`, signal).catch(ifNotFound);
  }

  /** Newest first. */
  activities(filter: ActivityFilter, signal: AbortSignal): Promise<UpsunActivity[]> {
    const { environment, types, states = [], count } = filter;
    const query = new URLSearchParams([
      ...types.map((type) => ['type', type]),
      ...states.map((state) => ['state', state]),
      ...(count === undefined ? [] : [['count', String(count)]]),
    ]).toString();
    const basePath = environment === undefined ? this.project : this.environment(environment);
    const path = `${basePath}/activities${query === '' ? '' : `?${query}`}`;
    return this.get(path, activitiesSchema, 'list the activities', signal);
  }

  activity(id: string, signal: AbortSignal): Promise<UpsunActivity> {
    const path = this.project + encodePath('activities', id);
    return this.get(path, activitySchema, `show the activity ${id}`, signal);
  }

  /** Creates a task that follows work on the platform. @param subject for messages: "the backup of main" */
  task(subject: string, context: RunContext, overrides?: Partial<Platform>): PlatformTask {
    const platform: Platform = {
      name: 'the platform',
      where: this.where,
      next: 'check the activities of the environment in the console, and the list of backups',
      transientCodes: /^upsun\.(apiFailed|limited|notApi)$/,
      isRefusal: (error) => !hasCode(error, UNCERTAIN_CODES),
      // An activity may be listed a moment later.
      search: { attempts: 7, patient: false },
      // The vendor's command line polls every three seconds.
      pauses: { first: 250, longest: 4000 },
      stallTimeoutMs: this.timeouts.silence * 1000,
      silent: upsunErrors.silent,
    };
    return new PlatformTask({ ...platform, ...overrides }, subject, context);
  }

  async close(): Promise<void> {
    await Promise.all([this.#json.close(), this.#auth.close()]);
  }
}
