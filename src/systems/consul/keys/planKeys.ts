import { isUtf8 } from 'node:buffer';
import { messageOf } from '../../../core/errors';
import type { ObjectChange } from '../../../core/model/changeTypes';
import type { RestoreChoices } from '../../../core/model/model';
import { isActiveChange } from '../../../core/model/restoreChoices';
import type { ItemisedRequest, UndoOutcome } from '../../../core/ports';
import { defined } from '../../../core/util/defined';
import { groupBy } from '../../../core/util/groups';
import { counted, countText } from '../../../text/figures';
import {
  type ComparedObject,
  impossibleChange,
  plannedChange,
  plannedDeletion,
} from '../../shared/objects/changes';
import type { Comparisons, ObjectGroup } from '../../shared/objects/steps';
import type { ConsulClient } from '../api/client';
import type { LiveKey } from '../api/liveKey';
import { keyOfPath, KV_FOLDER } from '../contents/records';
import { isLocked } from './lockedKeys';
import { visitKeys } from './readKeys';
import { renamedPath, renamedText } from './renameKeys';
import { type KeySummary, readSavedKeys, type SavedKeys, summaryOf } from './savedKeys';
import { type KeyWrite, KeyWriter, NOT_UTF8_REASON } from './writeKeys';

const LOCKED = {
  code: 'inUse',
  reason: 'A program uses it as a lock. Leave it out, or stop that program first.',
};

type ComparedKey = ComparedObject & { isLocked?: boolean };

/** Compares the selected keys of a backup with the cluster. */
export async function planKeys(
  client: ConsulClient,
  saved: SavedKeys,
  { choices, open }: Pick<ItemisedRequest, 'choices' | 'open'>,
  signal: AbortSignal,
): Promise<ObjectGroup> {
  const keyOf = (id: string) => keyOfPath(renamedPath(id, choices)).toString();
  const folders = selectedFolders(choices).map(keyOf);

  const compare = async (ids: readonly string[], comparing: AbortSignal) => {
    const idsByKey = new Map(ids.map((id) => [keyOf(id), id]));
    const compared = new Map<string, ComparedKey>();
    const visit = (live: LiveKey) => {
      const id = idsByKey.get(live.Key);
      if (id !== undefined) compared.set(id, compareKey(saved.get(id), live));
    };
    await visitKeys(client, { keys: [...idsByKey.keys()], folders }, visit, comparing);
    return (id: string) => compared.get(id) ?? compareKey(saved.get(id), undefined);
  };

  const allIds = [...saved.keys()];
  const obstacles = findObstacles(allIds, choices);
  const liveOf = await compare(
    allIds.filter((id) => !obstacles.has(id)),
    signal,
  );
  const changes = allIds.map((id): ObjectChange => {
    const path = renamedPath(id, choices);
    const target = path !== id && { target: path.slice(KV_FOLDER.length) };
    const change = obstacles.get(id) ?? decide(id, saved.get(id), liveOf(id), choices);
    return { ...change, ...target };
  });
  const active = new Map(changes.filter(isActiveChange).map((change) => [change.id, change]));

  async function* writes(): AsyncGenerator<KeyWrite> {
    const writeOf = (path: string) => {
      return { path, key: keyOf(path), index: Number(active.get(path)?.version ?? 0) };
    };
    const wanted = new Map<string, KeySummary>();
    for (const id of active.keys()) {
      const summary = saved.get(id);
      if (summary === undefined) yield { ...writeOf(id), content: undefined };
      else wanted.set(id, summary);
    }
    for await (const [id, content] of readSavedKeys(() => open('compared'), wanted))
      yield { ...writeOf(id), content };
  }

  return {
    changes,
    async write(report, context) {
      let done = 0;
      const showProgress = () =>
        context.progress({ phase: 'Writing keys', done, total: active.size });
      const reportWithProgress = (outcome: UndoOutcome) => {
        const { path, result } = outcome;
        const message = result === 'done' ? renamedText(path, choices) : undefined;
        report({ ...outcome, ...defined({ message }) });
        done++;
        showProgress();
      };
      if (active.size > 0) showProgress();
      await new KeyWriter(client, reportWithProgress, context.signal).write(writes());
    },
    async compare(ids, comparing): Promise<Comparisons> {
      const nowOf = await compare(ids, comparing).catch((error: unknown) => () => messageOf(error));
      return new Map(ids.map((id) => [id, nowOf(id)]));
    },
  };
}

function selectedFolders({ only = [], isExact }: RestoreChoices): string[] {
  const paths = isExact ? [] : only.map(({ kind, name }) => `${kind}/${name}`);
  return paths.filter((path) => path.startsWith(KV_FOLDER) && path.endsWith('/'));
}

/** Returns the changes of the keys that can't be written, whatever the cluster has. */
function findObstacles(ids: readonly string[], choices: RestoreChoices): Map<string, ObjectChange> {
  const obstacles = new Map<string, ObjectChange>();
  for (const [path, sharing] of groupBy(ids, (id) => renamedPath(id, choices))) {
    const isWritable = isUtf8(keyOfPath(path));
    if (isWritable && sharing.length === 1 && path !== KV_FOLDER) continue;
    const reason = isWritable
      ? `The new name "${path}" is empty, or another selected key has it too. Choose another one.`
      : NOT_UTF8_REASON;
    const code = isWritable && { code: 'nameTaken' };
    for (const id of sharing)
      obstacles.set(id, { ...impossibleChange(id, reason, choices), ...code });
  }
  return obstacles;
}

function decide(
  id: string,
  saved: KeySummary | undefined,
  live: ComparedKey,
  choices: RestoreChoices,
): ObjectChange {
  const change =
    saved === undefined
      ? plannedDeletion(id, live, choices)
      : { ...plannedChange(id, live, choices), bytes: saved.bytes };
  if (!live.isLocked || change.version === undefined) return change;
  const isAccepted = choices.accept?.includes(LOCKED.code) === true;
  const decided = isAccepted ? change : impossibleChange(id, LOCKED.reason, choices);
  return { ...decided, ...LOCKED, acceptable: true };
}

/** @param saved undefined if the key must not exist */
function compareKey(saved: KeySummary | undefined, live: LiveKey | undefined): ComparedKey {
  if (live === undefined) return { index: 0, same: saved === undefined, differences: [] };
  const index = live.ModifyIndex;
  const lock = { isLocked: isLocked(live) };
  if (saved === undefined) return { index, same: false, differences: [], ...lock };
  const now = summaryOf({ value: Buffer.from(live.Value ?? '', 'base64'), flags: live.Flags });
  const differences = [
    ...(now.digest === saved.digest
      ? []
      : [`value: ${counted(now.bytes, 'byte')} now, ${countText(saved.bytes)} in the backup`]),
    ...(now.flags === saved.flags ? [] : ['flags']),
  ];
  return { index, same: differences.length === 0, differences, ...lock };
}
