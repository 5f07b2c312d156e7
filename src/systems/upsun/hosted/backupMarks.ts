/*
 * A backup has half-restored data if it is newer than the record of a restore into its environment, whoever made it.
 * The platform dates both, so our clock does not matter. When the record is deleted, a variable keeps their IDs.
 * Another variable names the safety backups. Each pin has its own, so that two machines can pin at the same time.
 */
import * as z from 'zod';
import { isGoodOnPlatform, withRecord } from '../../../core/backups/platformBackups';
import { isCancellation, toErrorInfo, type ErrorInfo } from '../../../core/errors';
import type { HostedBackup } from '../../../core/model/model';
import { restoreRecordSchema } from '../../../core/model/restoreRecord';
import type { RunContext } from '../../../core/ports';
import type { RecordedBackup } from '../../../core/ports/folderRecords';
import { parseJson } from '../../../core/util/parseJson';
import type { UpsunConnections } from '../api/connections';
import { RUNNING_STATES, BACKUP_ACTIVITY } from '../api/activityTypes';
import type { ApiVariable, UpsunBackup } from '../api/apiSchemas';
import type { UpsunApi } from '../api/upsunApi';
import {
  deleteVariable,
  markedIn,
  OWN_PREFIX,
  parseVariables,
  RECORD_PREFIX,
  saveVariable,
} from '../export/records';
import { createdAtMs, toHostedBackup } from './backupState';

const ENDED_PREFIX = `${OWN_PREFIX}half-restored-`;
export const SAFETY_VARIABLE = `${OWN_PREFIX}safety-backups`;
const PIN_PREFIX = `${OWN_PREFIX}pinned-`;
const MAX_SAFETY_IDS = 500;
const endedSchema = z.object({ places: z.array(z.string()), backups: z.array(z.string()) });

interface Unfinished {
  recordId: string;
  environment: string;
  places: string[];
  /** In milliseconds since 1970. */
  since: number;
}

/** What we know about a project's backups, and the platform does not. */
export class BackupMarks {
  unfinished: readonly Unfinished[] = [];
  /** Why the project's variables are not known. */
  error: ErrorInfo | undefined;
  #ended: readonly z.infer<typeof endedSchema>[] = [];
  #safetyIds: readonly string[] = [];
  #variableNames: readonly string[] | undefined;

  private constructor(private readonly record: readonly RecordedBackup[]) {}

  /** A failure becomes `error`, because it must prevent no restore. */
  static async read(upsun: UpsunConnections, signal: AbortSignal): Promise<BackupMarks> {
    const api = await upsun.api();
    const marks = new BackupMarks((await upsun.readPlatformRecord?.()) ?? []);
    try {
      const variables = await api.variables(api.project, signal);
      marks.#safetyIds = safetyIdsIn(variables);
      marks.#variableNames = variables.map(({ name }) => name);
      marks.#ended = parseVariables(variables, ENDED_PREFIX, endedSchema).map(({ value }) => value);
      marks.unfinished = await findUnfinished(api, variables, signal);
    } catch (error) {
      if (isCancellation(error)) throw error;
      marks.error = toErrorInfo(error);
    }
    return marks;
  }

  /** Why it is not known which backups are pinned. */
  get pinsError(): ErrorInfo | undefined {
    return this.#variableNames === undefined ? this.error : undefined;
  }

  /** The IDs of the pinned backups. Empty if `pinsError` is set. */
  get pinnedIds(): string[] {
    const names = this.#variableNames?.filter((name) => name.startsWith(PIN_PREFIX)) ?? [];
    return names.map((name) => name.slice(PIN_PREFIX.length));
  }

  mark(backup: HostedBackup): HostedBackup {
    const { id, group, created = '' } = backup;
    const unfinished = this.unfinished.filter(({ environment }) => environment === group);
    const places = [
      ...unfinished.filter(({ since }) => Date.parse(created) > since),
      ...this.#ended.filter(({ backups }) => backups.includes(id)),
    ].flatMap((restore) => restore.places);
    const marked = withRecord(backup, this.record);
    if (this.#safetyIds.includes(id)) marked.origin = 'safety';
    if (this.pinnedIds.includes(id)) marked.pinned = true;
    if (places.length > 0) marked.halfRestored = [...new Set(places)];
    else if (marked.origin === 'safety' && unfinished.length > 0) marked.isNeeded = true;
    return marked;
  }

  markAll(backups: readonly UpsunBackup[], environment: string): HostedBackup[] {
    return backups.map((backup) => this.mark(toHostedBackup(backup, environment)));
  }

  /** Returns the backups that have a state to restore the environment to, newest first. */
  good(backups: readonly UpsunBackup[], environment: string): UpsunBackup[] {
    return backups
      .filter((backup) => isGoodOnPlatform(this.mark(toHostedBackup(backup, environment))))
      .sort((a, b) => createdAtMs(b) - createdAtMs(a));
  }
}

function safetyIdsIn(variables: readonly ApiVariable[]): string[] {
  const text = variables.find(({ name }) => name === SAFETY_VARIABLE)?.value ?? '';
  return parseJson(text, z.array(z.string())) ?? [];
}

export async function rememberSafetyBackup(
  api: UpsunApi,
  id: string,
  signal: AbortSignal,
): Promise<void> {
  const earlier = safetyIdsIn(await api.variables(api.project, signal));
  await saveVariable(api, SAFETY_VARIABLE, [...earlier, id].slice(-MAX_SAFETY_IDS), signal);
}

export async function pinUpsunBackup(
  upsun: UpsunConnections,
  { id, pin }: { id: string; pin: boolean },
  { signal }: RunContext,
): Promise<void> {
  const api = await upsun.api();
  if (pin) await saveVariable(api, PIN_PREFIX + id, { id }, signal);
  else await deleteVariable(api, PIN_PREFIX + id, signal);
}

/** Call it before a record is deleted. It stores nothing if no backup was made meanwhile. */
export async function rememberHalfRestored(
  api: UpsunApi,
  recordId: string,
  signal: AbortSignal,
): Promise<void> {
  const variables = await api.variables(api.project, signal);
  const own = variables.filter(({ name }) => name === RECORD_PREFIX + recordId);
  // A restore writes to one environment.
  const [unfinished] = await findUnfinished(api, own, signal);
  if (unfinished === undefined) return;
  const { environment, places, since } = unfinished;
  // In this order, a backup that finishes between the two requests is not missed.
  const running = await api.activities(
    { environment, types: [BACKUP_ACTIVITY], states: RUNNING_STATES },
    signal,
  );
  const listed = await api.backups(environment, signal);
  const backups = [
    ...running.flatMap(({ state, payload }) =>
      RUNNING_STATES.includes(state) ? (payload?.backup_name ?? []) : [],
    ),
    ...listed.filter((one) => createdAtMs(one) > since).map(({ id }) => id),
  ];
  if (backups.length > 0)
    await saveVariable(api, ENDED_PREFIX + recordId, { places, backups }, signal);
}

async function findUnfinished(
  api: UpsunApi,
  variables: readonly ApiVariable[],
  signal: AbortSignal,
): Promise<Unfinished[]> {
  const records = parseVariables(variables, RECORD_PREFIX, restoreRecordSchema);
  if (records.length === 0) return [];
  return (await api.environments(signal))
    .flatMap((environment) =>
      records.map(({ value: record, created = record.since }) => ({
        recordId: record.id,
        environment: environment.id,
        places: markedIn(record, environment),
        since: Date.parse(created),
      })),
    )
    .filter(({ places }) => places.length > 0);
}
