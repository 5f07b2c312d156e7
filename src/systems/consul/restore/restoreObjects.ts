import { defined } from '../../../core/util/defined';
import type { ObjectChange } from '../../../core/model/changeTypes';
import { featuresOf } from '../../../core/model/formatVersions';
import type { BackupScope, RestoreChoices } from '../../../core/model/model';
import type { PlanLine } from '../../../core/model/plan';
import { info } from '../../../core/model/planLines';
import {
  isActiveChange,
  REPLACE_BY_DEFAULT,
  selectorOfId,
  SKIP_BY_DEFAULT,
} from '../../../core/model/restoreChoices';
import type { ItemisedPlan, ItemisedRequest, RunContext } from '../../../core/ports';
import { distinct } from '../../../core/util/distinct';
import { Selection } from '../../shared/objects/selection';
import { carryOut } from '../../shared/objects/steps';
import type { ConsulClient } from '../api/client';
import { keyOfPath, KV_FOLDER } from '../contents/records';
import { selectedObjects } from '../contents/selectedObjects';
import { consulErrors } from '../errors';
import { planKeys } from '../keys/planKeys';
import { hasSelection, isKeyPath, listKeys, selectedKeys } from '../keys/savedKeys';
import { planRecords } from '../records/planRecords';
import { SAVED_OBJECTS_ENDING } from '../snapshot/savedObjectsMark';
import { DENIED_CODE, objectPlanLines } from './objectChecks';

type Json = Record<string, unknown>;

/** Plans the restore of single objects. Each is written only if it is unchanged since the plan. */
export async function planObjects(
  client: ConsulClient,
  request: ItemisedRequest,
  { signal, progress }: RunContext,
): Promise<ItemisedPlan> {
  const { content, open, listings: earlier = {} } = request;
  // A renamed key is there to be compared, so by default it replaces nothing.
  const isRenaming = Object.keys(request.choices.rename ?? {}).length > 0;
  const conflictPolicies = isRenaming ? SKIP_BY_DEFAULT : REPLACE_BY_DEFAULT;
  const choices = { ...request.choices, conflict: request.choices.conflict ?? conflictPolicies[0] };

  progress({ phase: 'Reading the selected objects from the backup' });
  const listings = hasSelection(earlier, choices)
    ? earlier
    : await listKeys(() => open('verified'), choices);
  const saved = await readSelectedRecords(request);

  progress({ phase: 'Comparing the cluster with the backup' });
  const keys = await planKeys(client, selectedKeys(listings, choices), { choices, open }, signal);
  const wanted = [...saved].map(([path, json]) => ({ path, json }));
  const isGoingBack = featuresOf(content.manifestVersion).savedPart === 'objects';
  const recordChoices = isGoingBack ? selectingEach([...saved.keys()], choices) : choices;
  const records = await planRecords(client, wanted, recordChoices, signal);

  const changes = [...keys.changes, ...records.changes];
  const paths = changes.filter(isActiveChange).map(writtenPath);
  const written = {
    keys: paths.filter(isKeyPath).map((path) => keyOfPath(path).toString()),
    records: paths.map((path) => saved.get(path)).filter((json) => json !== undefined),
  };
  const lines = await objectPlanLines(client, written, [content], choices, signal);
  assertAllowed(client, lines);
  const rest = 'Keys in a folder are kept, too, if they are not in the backup.';
  return {
    changes,
    conflictPolicies,
    listings,
    items: [
      ...lines,
      ...records.lines,
      info('consul.rest', 'Everything else in the cluster stays as it is', rest),
    ],
    safety: safetyScopeOf(paths),
    safetyName: { label: 'objects', ending: SAVED_OBJECTS_ENDING },
    apply: (_, applying) => carryOut([keys, records], applying),
  };
}

function writtenPath({ id, target }: ObjectChange): string {
  return target === undefined ? id : KV_FOLDER + target;
}

/** A manifest is not encrypted, so it names only the top folders. */
function safetyScopeOf(paths: string[]): BackupScope {
  const kinds = distinct(paths.map((path) => selectorOfId(path).kind));
  return { only: kinds.map((kind) => ({ kind, name: '' })), objects: paths };
}

/** A token is restored only if it is selected by itself. The restore that has made this safety backup has done that. */
function selectingEach(paths: readonly string[], choices: RestoreChoices): RestoreChoices {
  return { ...choices, only: paths.map(selectorOfId), isExact: true };
}

/** @throws `consul.denied`, so that a dry run does not promise what the token may not do */
function assertAllowed(client: ConsulClient, lines: readonly PlanLine[]): void {
  const denied = lines.find(({ code }) => code === DENIED_CODE);
  if (denied === undefined) return;
  throw consulErrors.denied({
    message: `${client.target.where} would refuse the restore. ${denied.title}.`,
    ...defined({ next: denied.detail }),
  });
}

/** Returns the selected objects other than keys, by path. Undefined for one that a safety backup has recorded as missing. */
async function readSelectedRecords({ choices, open }: ItemisedRequest) {
  const records = new Map<string, Json | undefined>();
  if (choices.only?.every(({ kind }) => kind === 'kv')) return records;
  const selection = new Selection(choices);
  const isWanted = (path: string) => !isKeyPath(path) && selection.has(path);
  for await (const [path, object] of selectedObjects(await open('verified'), isWanted)) {
    // A key of another namespace or partition.
    if (object?.kind === 'key') continue;
    selection.addBytes(object?.value.length ?? 0);
    records.set(path, object && (JSON.parse(object.value.toString()) as Json));
  }
  return records;
}
