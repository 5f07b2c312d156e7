import { posix } from 'node:path';
import { NOT_IN_VERDICT } from '../../core/verdict/otherGroups';
import { textToShown } from '../../core/util/fileName';
import { throwIfCancelled, toErrorInfo } from '../../core/errors';
import type { ContentsGroup, ContentsItem } from '../../core/model/model';
import type { RunContext } from '../../core/ports';
import { ageText } from '../../text/figures';
import { isKept } from './hosted/backupState';
import type { UpsunConnections } from './api/connections';
import { defaultEnvironment, describeEnvironment, isActive } from './environments/environments';
import { BackupMarks } from './hosted/backupMarks';
import { readEnvironmentBackups } from './hosted/listBackups';
import { utcMinuteText } from './timeText';
import type { Environment, UpsunBackup } from './api/apiSchemas';

/** The environments, each with the age of the newest backup that can be restored, and the data of the main one. */
export async function readUpsunContents(
  upsun: UpsunConnections,
  context: RunContext,
): Promise<ContentsGroup[]> {
  const { environments, backups, failures, warnings } = await readEnvironmentBackups(
    upsun,
    context,
  );
  const marks = await BackupMarks.read(upsun, context.signal);
  const now = context.clock.now();
  const main = defaultEnvironment(environments);
  return [
    {
      id: 'environments',
      title: 'Environments',
      items: environments.map((environment) => {
        const { id } = environment;
        const [newest] = marks.good(backups.get(id) ?? [], id);
        const found = { backups: backups.get(id), newest, failure: failures.get(id) };
        return environmentItem(environment, found, environment === main, now);
      }),
      ...(warnings.length > 0 && { warning: warnings.join(' ') }),
    },
    {
      id: 'data',
      title: 'Services and Mounts',
      ...(await readData(upsun, main, context)),
    },
  ];
}

/** Uses only the API, because the tree asks again after each health check. */
async function readData(
  upsun: UpsunConnections,
  environment: Environment | undefined,
  { signal }: RunContext,
): Promise<Pick<ContentsGroup, 'items' | 'warning'>> {
  if (environment === undefined || !isActive(environment)) return { items: [] };
  const item = (kind: string, name: string, description = ''): ContentsItem => ({
    id: `${kind}/${textToShown(name)}`,
    kind,
    name,
    description,
    state: 'good',
    facts: [['Environment', environment.id]],
  });
  try {
    const { services, webapps, workers } = await (
      await upsun.api()
    ).deployment(environment.id, signal);
    const items = [
      ...Object.entries(services).map(([name, { type }]) => item('service', name, type)),
      ...Object.entries({ ...webapps, ...workers }).flatMap(([app, { mounts }]) =>
        Object.entries(mounts).map(([path, { source }]) =>
          item('mount', app + posix.resolve('/', path), source),
        ),
      ),
    ];
    return { items };
  } catch (error) {
    throwIfCancelled(signal);
    return { items: [], warning: toErrorInfo(error).message };
  }
}

interface FoundBackups {
  backups: readonly UpsunBackup[] | undefined;
  newest: UpsunBackup | undefined;
  failure: Error | undefined;
}

function environmentItem(
  environment: Environment,
  { backups, newest, failure }: FoundBackups,
  isMain: boolean,
  now: Date,
): ContentsItem {
  const { id, title, name, type, status, parent } = environment;
  const active = isActive(environment);
  const facts: [string, string | undefined][] = [
    ['Title', title ?? name],
    ['Type', type],
    ['Status', status],
    ['Parent', parent],
    ['Backups', backups === undefined ? undefined : String(backups.filter(isKept).length)],
    ['Newest restorable backup', newest?.created_at && utcMinuteText(newest.created_at)],
    [
      'To be backed up',
      active ? undefined : 'First activate it: only active environments can be backed up.',
    ],
    ['Not asked', failure?.message],
  ];
  return {
    id: `environment/${id}`,
    kind: 'environment',
    name: id,
    description: [
      describeEnvironment({ ...environment, title: undefined, name: undefined }),
      failure === undefined ? newestBackupAgeText(newest, now) : 'backups not known',
      ...(isMain || newest ? [] : [NOT_IN_VERDICT]),
    ].join(' · '),
    state: environmentItemStateOf(environment, newest, failure, isMain),
    facts: facts.flatMap(([fact, value]) => (value === undefined ? [] : [[fact, value]])),
  };
}

function environmentItemStateOf(
  environment: Environment,
  newest: UpsunBackup | undefined,
  failure: Error | undefined,
  isMain: boolean,
): ContentsItem['state'] {
  if (failure !== undefined) return 'unknown';
  if (!isActive(environment)) return 'idle';
  if (newest !== undefined) return 'good';
  return isMain ? 'warning' : 'idle';
}

function newestBackupAgeText(newest: UpsunBackup | undefined, now: Date): string {
  if (newest === undefined) return 'no restorable backup';
  const made = Date.parse(newest.created_at ?? '');
  if (Number.isNaN(made)) return 'newest backup of unknown age';
  return `newest backup ${ageText(made, now)}`;
}
