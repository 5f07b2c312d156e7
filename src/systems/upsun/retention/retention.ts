import { createHash } from 'node:crypto';
import pLimit from 'p-limit';
import { coreErrors, isCancellation, throwIfCancelled } from '../../../core/errors';
import type {
  HostedRetention,
  RunContext,
  RetainedBackup,
  RetentionChange,
  RetentionPlan,
  RetentionSettings,
} from '../../../core/ports';
import { sleepUnlessCancelled } from '../../../core/util/retry';
import { hasHttpStatus } from '../../shared/http/jsonApi';
import { followActivities } from '../api/activities';
import type { UpsunApi } from '../api/upsunApi';
import type { UpsunConnections } from '../api/connections';
import { upsunErrors } from '../errors';
import { BackupMarks } from '../hosted/backupMarks';
import { retentionPlanLines } from './planLines';
import {
  applyRetentionChange,
  type DataRetention,
  environmentTypesOf,
  findDifferences,
  policyOf,
  retentionSchema,
  retentionText,
  sortKeysDeep,
} from '../policy/dataRetention';
import type { UpsunBackup } from '../api/apiSchemas';

interface EnvironmentBackups {
  environment: string;
  backups: readonly UpsunBackup[];
}

/** How long to wait for sent settings to appear, and the polling interval, in milliseconds. */
export interface ReadBack {
  limit: number;
  pause: number;
}

const READ_BACK: ReadBack = { limit: 15_000, pause: 1000 };
/** Statuses that mean that nothing was changed. */
const REFUSAL_STATUSES = [400, 401, 403, 404, 409, 422, 429];
const LOCKED_MESSAGE = 'The platform does not allow changes to the backup policy of this project';

export function openUpsunRetention(upsun: UpsunConnections): HostedRetention {
  return new UpsunRetention(upsun);
}

/** The retention of a project's backups: `data_retention` in its settings, by environment type. */
export class UpsunRetention implements HostedRetention {
  constructor(
    private readonly upsun: UpsunConnections,
    private readonly readBack = READ_BACK,
  ) {}

  async read(context: RunContext): Promise<RetentionSettings> {
    return (await this.#read(await this.upsun.api(), context)).known;
  }

  async plan(change: RetentionChange, context: RunContext): Promise<RetentionPlan> {
    const api = await this.upsun.api();
    const { settings, known, listings } = await this.#read(api, context);
    const kind = known.kinds.find(({ id }) => id === change.kind);
    if (kind === undefined) {
      throw coreErrors.unsupported({
        message: `The environment type "${change.kind}" does not exist. Existing types: ${known.kinds.map(({ id }) => id).join(', ')}.`,
        next: 'Choose one of them.',
      });
    }
    const after = applyRetentionChange(settings, change);
    const marks = await BackupMarks.read(this.upsun, context.signal);
    const items = retentionPlanLines({
      cluster: this.upsun.cluster.name,
      kind: change.kind,
      before: kind.policy,
      after: policyOf(after, change.kind).policy,
      editable: known.editable,
      same: findDifferences(after, settings ?? {}).length === 0,
      existing: kind.existing,
      marked: listings.flatMap(({ backups, environment }) => marks.markAll(backups, environment)),
      marks,
      now: context.clock.now(),
    });
    return {
      change,
      before: retentionText(settings),
      after: retentionText(after),
      request: `PATCH ${api.project}/settings\n${retentionText(after)}`,
      items,
      fingerprint: fingerprintOf(api, settings),
    };
  }

  /**
   * Sends the change once, waits for the activities that the platform names, and reads the settings back.
   *
   * @throws `core.planChanged`; `upsun.retentionDiffers` if the platform stores other values; `core.cancelled`, which
   *   says that the change was sent; the errors of `followActivities`
   */
  async write(plan: RetentionPlan, context: RunContext): Promise<RetentionSettings> {
    const { signal } = context;
    const api = await this.upsun.api();
    const settings = await readDataRetention(api, signal);
    const sent = applyRetentionChange(settings, plan.change);
    const request = `PATCH ${api.project}/settings\n${retentionText(sent)}`;
    if (fingerprintOf(api, settings) !== plan.fingerprint || request !== plan.request) {
      throw coreErrors.planChanged({
        message: `The backup policy of ${api.where} was changed by somebody else after the plan was made. Nothing was sent.`,
      });
    }
    const task = api.task('the change of the backup policy', context, {
      isRefusal: (error) => REFUSAL_STATUSES.some((status) => hasHttpStatus(error, status)),
      search: { attempts: 1, patient: false },
      next: 'check the current policy',
    });
    const path = `${api.project}/settings`;
    const starting = task.start({
      send: () =>
        api.send('PATCH', path, { data_retention: sent }, 'set the backup policy', signal),
      find: async () => {
        // If this fails too, the first failure is reported.
        const stored = await readDataRetention(api, signal).catch(() => undefined);
        return findDifferences(sent, stored).length === 0 ? [] : undefined;
      },
      unconfirmed: (lost) => lost,
    });
    await followActivities(api, task, await starting.catch(rethrowAfterSending));
    await this.#waitUntilStored(api, sent, context).catch(rethrowAfterSending);
    return this.read(context).catch(rethrowAfterSending);
  }

  async #read(
    api: UpsunApi,
    { signal, log }: RunContext,
  ): Promise<{
    settings: DataRetention;
    known: RetentionSettings;
    listings: EnvironmentBackups[];
  }> {
    const [settings, editable, environments] = await Promise.all([
      readDataRetention(api, signal),
      readRetentionEditability(api, signal),
      api.environments(signal),
    ]);
    const limit = pLimit(this.upsun.connection.parallel);
    const listBackups = async (environment: string): Promise<EnvironmentBackups> => ({
      environment,
      backups: await api.backups(environment, signal),
    });
    const reading = environmentTypesOf(settings).map(async (kind) => {
      const listings = await Promise.all(
        environments.filter(({ type }) => type === kind.id).map(({ id }) => limit(listBackups, id)),
      ).catch((error: unknown) => {
        throwIfCancelled(signal);
        log.warn(`Backups of ${kind.id} could not be read: ${String(error)}`);
        return undefined;
      });
      const { policy, isDefault } = policyOf(settings, kind.id);
      // A fixed plan has no settings, and the API does not report which of its schedules was bought.
      const isUnknown = isDefault && editable !== true;
      const known = {
        ...kind,
        policy,
        isDefault,
        ...(isUnknown && { policy: { schedules: [] }, isUnknown }),
        ...(listings && { existing: newestFirst(listings.map(retainedBackups)) }),
      };
      return { known, listings };
    });
    const kinds = await Promise.all(reading);
    return {
      settings,
      known: { kinds: kinds.map(({ known }) => known), editable },
      listings: kinds.flatMap(({ listings }) => listings ?? []),
    };
  }

  /** Waits until the platform returns the sent settings. Its response only confirms that it accepted them. */
  async #waitUntilStored(
    api: UpsunApi,
    sent: DataRetention,
    { signal, progress }: RunContext,
  ): Promise<void> {
    const { limit, pause: intervalMs } = this.readBack;
    const started = performance.now();
    progress({ phase: 'Reading the new settings' });
    for (;;) {
      const differing = findDifferences(sent, await readDataRetention(api, signal));
      if (differing.length === 0) return;
      if (performance.now() - started >= limit) {
        throw upsunErrors.retentionDiffers({
          message: `${api.where} accepted the backup policy, but stored other values: ${differing.join('; ')}.`,
        });
      }
      await sleepUnlessCancelled(intervalMs, signal);
    }
  }
}

function rethrowAfterSending(cause: unknown): never {
  if (!isCancellation(cause)) throw cause;
  throw coreErrors.cancelled({
    message:
      'Cancelled while the backup policy was being sent, so the platform may have stored it.',
    next: 'Check the current policy, and change it back if necessary.',
    cause,
  });
}

async function readDataRetention(api: UpsunApi, signal: AbortSignal): Promise<DataRetention> {
  const path = `${api.project}/settings`;
  const { data_retention: settings } = await api.get(
    path,
    retentionSchema,
    'show the backup policy',
    signal,
  );
  return settings;
}

async function readRetentionEditability(
  api: UpsunApi,
  signal: AbortSignal,
): Promise<true | string> {
  const { data_retention: retention } = await api.readCapabilities(signal);
  return retention?.enabled === true ? true : LOCKED_MESSAGE;
}

function retainedBackups({ environment: group, backups }: EnvironmentBackups): RetainedBackup[] {
  return backups.flatMap(({ id, created_at: created, status, automated, expires_at: expires }) => {
    if (created === undefined || status === 'DELETING' || status === 'DELETED') return [];
    const isAutomated = automated ?? expires !== undefined;
    return [{ id, created, automated: isAutomated, group, ...(expires && { expires }) }];
  });
}

function newestFirst(lists: readonly RetainedBackup[][]): RetainedBackup[] {
  return lists.flat().sort((a, b) => Date.parse(b.created) - Date.parse(a.created));
}

/** Hashes all settings, independent of their order. */
function fingerprintOf(api: UpsunApi, settings: DataRetention): string {
  const json = JSON.stringify([api.projectId, sortKeysDeep(settings ?? null)]);
  return createHash('sha256').update(json).digest('hex');
}
