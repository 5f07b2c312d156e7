import type { ObjectChange } from '../../../core/model/changeTypes';
import type { RestoreChoices } from '../../../core/model/model';
import type { PlanLine } from '../../../core/model/plan';
import { isActiveChange, selectorPath } from '../../../core/model/restoreChoices';
import type { RunContext, UndoOutcome } from '../../../core/ports';
import { listText, truncatedListText } from '../../../text/figures';
import {
  changeAt,
  type ComparedObject,
  impossibleChange,
  plannedChange,
  plannedDeletion,
} from '../../shared/objects/changes';
import { isUnreachable } from '../../shared/objects/outcomes';
import { compareEach, type ObjectGroup } from '../../shared/objects/steps';
import type { ConsulClient } from '../api/client';
import { type DatacenterRole, readDatacenterRole } from '../federation';
import { linkOwners, unlinkedLines } from './aclLinks';
import { controllerReason } from './configEntries';
import { primaryLines } from './primaryLines';
import {
  type Assessment,
  type Json,
  RecordApi,
  type RecordAtPath,
  type RecordWrite,
} from './recordApi';
import { isWritableRecord, RecordStores } from './recordStores';
import { inWritingOrder, writeRecords } from './recordWriter';

const LINK_MISSING = 'linkMissing';

type ComparedRecord = ComparedObject & Partial<Assessment>;

/** Plans the restore of everything that is no key. A record without `json` is deleted. */
export async function planRecords(
  client: ConsulClient,
  wanted: readonly RecordAtPath[],
  choices: RestoreChoices,
  signal: AbortSignal,
): Promise<ObjectGroup & { lines: PlanLine[] }> {
  const writable = wanted.filter(({ path }) => isWritableRecord(path) && !controllerReason(path));
  const role: DatacenterRole =
    writable.length === 0 ? { is: 'unknown' } : await readDatacenterRole(client, signal);
  const api = new RecordApi(client, role, signal);
  const stores = new RecordStores(api);
  const live = await stores.readAll(writable.map(({ path }) => path));

  const changes = new Map<string, ObjectChange>();
  const targets = new Map<string, RecordWrite>();
  const writes: RecordWrite[] = [];
  const restored = new Map<string, Json>();
  for (const { path, json } of inWritingOrder(writable)) {
    const found = live.get(path);
    const compared = await compare(stores, { path, json, found }, restored);
    if (found && !json) {
      const owners = await linkOwners(api, path, found);
      const kept = owners.filter((owner) => changes.get(owner)?.action !== 'delete');
      if (kept.length > 0) compared.reason = `These lose it: ${truncatedListText(kept)}.`;
    }
    const change = json
      ? changeOf(path, compared, choices)
      : plannedDeletion(path, compared, choices);
    const target = { path, json: compared.json, found };
    changes.set(path, change);
    targets.set(path, target);
    if (isActiveChange(change)) writes.push(target);
    if (json && (isActiveChange(change) || (change.chosen && change.action === 'leave')))
      restored.set(path, json);
  }

  return {
    changes: wanted.map(({ path }) => changes.get(path) ?? unwrittenChange(path, choices)),
    lines: [...primaryLines(role, writes, choices.accept), ...(await unlinkedLines(api, restored))],
    write: (report, context) =>
      writeUntilUnanswered(new RecordApi(client, role, context.signal), writes, report, context),
    compare(ids, comparing) {
      const after = new RecordStores(new RecordApi(client, role, comparing));
      return compareEach(ids, async (path) => {
        const target = targets.get(path);
        return target && compare(after, { ...target, found: await after.of(path).read(path) });
      });
    },
  };
}

async function compare(
  stores: RecordStores,
  { path, json, found }: RecordWrite,
  restored: ReadonlyMap<string, Json> = new Map(),
): Promise<ComparedRecord> {
  const index = found?.ModifyIndex ?? 0;
  if (json === undefined)
    return { index, same: !found, differences: found ? ['it did not exist'] : [] };
  const assessment = await stores.of(path).assess({ path, json, found }, restored);
  return { index, same: found !== undefined && assessment.differences.length === 0, ...assessment };
}

function changeOf(path: string, compared: ComparedRecord, choices: RestoreChoices): ObjectChange {
  const { same, obstacle, lostLinks = [], index, reason = '' } = compared;
  if (obstacle !== undefined) return impossibleChange(path, obstacle, choices);
  const isNamed = choices.only?.some((selector) => selectorPath(selector) === path) === true;
  if (/^acl\/(token|role)\//.test(path) && !isNamed) {
    if (same) return plannedChange(path, compared, choices);
    const why = `It may have been ${index === 0 ? 'revoked' : 'changed'} on purpose. To restore it, select it by its own path.`;
    return impossibleChange(path, why, choices);
  }
  if (lostLinks.length === 0) return plannedChange(path, compared, choices);
  const problem = { code: LINK_MISSING, acceptable: true };
  const links = listText(lostLinks);
  if (choices.accept?.includes(LINK_MISSING) !== true) {
    const why = `It is linked to what does not exist. Restore that too: ${links}.`;
    return { ...impossibleChange(path, why, choices), ...problem };
  }
  const remark = `${reason} It is restored without ${links}.`.trim();
  return { ...plannedChange(path, { ...compared, reason: remark }, choices), ...problem };
}

function unwrittenChange(path: string, choices: RestoreChoices): ObjectChange {
  const reason = controllerReason(path);
  if (reason !== undefined) return { ...changeAt(path, choices), action: 'leave', reason };
  const why = /^(namespace|partition)\//.test(path)
    ? 'Only a whole restore brings back objects in a namespace or partition.'
    : 'Only keys, configuration entries, intentions, and ACL policies, roles and tokens can be restored individually.';
  return impossibleChange(path, why, choices);
}

async function writeUntilUnanswered(
  api: RecordApi,
  writes: readonly RecordWrite[],
  report: (outcome: UndoOutcome) => void,
  { signal, progress }: RunContext,
): Promise<void> {
  let done = 0;
  let isUnanswered = false;
  const reportAndCount = (outcome: UndoOutcome) => {
    isUnanswered ||= outcome.isUnknown === true;
    report(outcome);
    progress({ phase: `Writing ${outcome.path}`, done: ++done, total: writes.length });
  };
  try {
    await writeRecords(api, writes, reportAndCount, () => isUnanswered || signal.aborted);
  } catch (error) {
    // The result of the write has the error.
    if (!isUnreachable(error)) throw error;
  }
}
