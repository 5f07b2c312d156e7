import { shellWord } from '../text/escape';

/** The arguments of the actions that have some. The cluster is that of the problem. */
interface FixArguments {
  acceptAsNormal: FixArguments['acknowledge'];
  acknowledge: { ids: readonly string[]; cause?: string | undefined };
  backUp: { mode?: string | undefined };
  backUpOnPlatform: { mode: string };
  correct: FixArguments['backUp'];
  delete: { id: string };
  open: { id?: string };
  recover: { step?: string };
  /** `only`: the lost paths. What exists there is kept, because it may be newer than any backup. */
  restore: { id?: string; only?: readonly string[] };
  verify: { id?: string };
}

/** The actions that are a command line. Their names are stored in manifests and logs, so they stay. */
export type CommandType = keyof typeof COMMANDS;

/** Only the editor has a command for the others. In a terminal, the words of the next step say what to do. */
export type FixType =
  | CommandType
  | 'enterMissingSecret'
  | 'enterSecrets'
  | 'explain'
  | 'explainPrune'
  | 'openConfiguration'
  | 'openDamaged'
  | 'refresh'
  | 'showActivity'
  | 'startSchedules'
  | 'testSchedules'
  | 'trustWorkspace'
  | 'updateSecrets'
  | 'updateServer';

/** Something that the user can do about a problem. */
export type FixAction<T extends FixType = FixType> = T extends keyof FixArguments
  ? { type: T } & FixArguments[T]
  : { type: T };

/** An action, or only its type if it needs no argument. */
export type FixOrType<T extends FixType = FixType> = T extends unknown
  ? FixAction<T> | ({ type: T } extends FixAction<T> ? T : never)
  : never;

export function fixAction<T extends FixType>(fix: FixOrType<T>): FixAction<T> {
  return (typeof fix === 'string' ? { type: fix } : fix) as FixAction<T>;
}

type Word = string | undefined;

const option = (flag: string, value: Word) => (value === undefined ? [] : [flag, value]);

function backUp(cluster: Word, { mode }: FixArguments['backUp']) {
  return ['backup', cluster, ...option('--mode', mode)];
}

function acknowledge(cluster: Word, { ids, cause }: FixArguments['acknowledge']) {
  return ['repair', cluster, '--acknowledge', ...ids, ...option('--cause', cause)];
}

function restore(cluster: Word, { id, only }: FixArguments['restore']) {
  if (only === undefined) return ['restore', id ?? cluster];
  const paths = only.flatMap((path) => ['--only', path]);
  return ['restore', id, ...option('--to', cluster), ...paths, '--conflict', 'skip'];
}

/** The arguments of `cluster-backup`. They are in the core, because `next` has them in logs, JSON and notifications. */
const COMMANDS = {
  acceptAsNormal: (...given: Parameters<typeof acknowledge>) => [
    ...acknowledge(...given),
    '--always',
  ],
  acceptLoss: (cluster) => ['repair', cluster, '--acknowledge'],
  acknowledge,
  addRecipient: (cluster) => ['manage', 'notify', cluster, '--add'],
  addServer: () => ['init', '--server', 'ssh://USER@HOST'],
  allowIncremental: (cluster) => ['manage', 'allow', cluster, 'incremental'],
  allowPause: (cluster) => ['manage', 'databases', cluster, '--pause'],
  allowRelay: (cluster) => ['manage', 'allow', cluster, 'relay'],
  allowSecretValues: (cluster) => ['manage', 'allow', cluster, 'secretValues'],
  backUp,
  backUpOnPlatform: backUp,
  browse: () => ['ls'],
  chooseFolders: (cluster) => ['manage', 'folders', cluster],
  cleanUp: (cluster) => ['repair', cluster, '--clean-up'],
  copy: (cluster) => ['manage', 'copy', cluster],
  /** The user removes the cause, and then backs up. */
  correct: backUp,
  delete: (_, { id }: FixArguments['delete']) => ['manage', 'delete', id],
  dumpDatabases: (cluster) => ['manage', 'databases', cluster, '--dump'],
  encrypt: (cluster) => ['manage', 'passphrase', cluster, '--turn-on'],
  finish: (cluster) => ['repair', cluster, '--finish'],
  getRestic: () => ['manage', 'get-restic'],
  goBack: (cluster) => ['repair', cluster, '--go-back'],
  keep: (cluster) => ['repair', cluster, '--keep'],
  notify: (cluster) => ['manage', 'notify', cluster],
  open: (_, { id }: FixArguments['open']) => ['show', id],
  planRestore: (cluster) => ['restore', cluster, '--dry-run'],
  recover: (cluster, { step }: FixArguments['recover']) => [
    'repair',
    cluster,
    ...option('--step', step),
  ],
  refill: (cluster) => ['repair', cluster, '--refill'],
  rehearse: (cluster) => ['verify', cluster, '--restore'],
  repair: (cluster) => ['repair', cluster],
  replace: (cluster) => ['repair', cluster, '--refill'],
  restore,
  resume: (cluster) => ['repair', cluster],
  search: () => ['find', '--all', 'TEXT'],
  verify: (cluster, { id }: FixArguments['verify']) => ['verify', id ?? cluster],
} satisfies Record<string, (cluster: Word, action: never) => Word[]>;

export const COMMAND_TYPES = Object.keys(COMMANDS) as CommandType[];

export function commandArguments(action: FixAction<CommandType>, cluster?: string): string[] {
  // The compiler can't tell that the entry and the action have the same type.
  return COMMANDS[action.type](cluster, action as never).filter((word) => word !== undefined);
}

export function commandText(args: readonly string[]): string {
  return ['cluster-backup', ...args].map(shellWord).join(' ');
}
