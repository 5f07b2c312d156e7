import type { Amount, FoundInventory } from '../../../core/model/inventory';
import type { RunContext, SnapshotReport } from '../../../core/ports';
import { sharesOf } from '../archive/layout';
import type { DockerConnections } from '../cluster/connections';
import { selectionRulesOf } from '../config/selection';
import { findMountPoints } from '../data/folders/backup/mountPoints';
import { matchesPatterns } from '../../shared/pathPatterns';
import type { BackupPlan } from './backupPlan';
import { isExcluded } from '../inventory/existingPlaces';
import { findOutsideData } from './outsideData';
import { patternId } from '../../../core/protection/selection';
import { textAt } from '../../shared/jsonValues';
import { findOwnContainerIds } from '../cluster/ownContainer';
import { listOmissions } from '../objects/omissions';
import { stackAmounts } from './stackAmounts';
import { isMountedFile } from '../objects/mountedFiles';
import { readLocalMounts } from './localMounts';
import { currentShareId } from './shares';

type Lacks = NonNullable<FoundInventory['lacking']>;

/** Lists what the cluster has, once the backup has read it. */
export async function inventoryOf(
  connections: DockerConnections,
  plan: BackupPlan,
  { amounts = {} }: SnapshotReport,
  context: RunContext,
  { databases = [], lacking = [] }: Pick<FoundInventory, 'databases' | 'lacking'> = {},
): Promise<FoundInventory> {
  const { connection } = connections;
  const { manifest } = plan;
  const idOf = ({ kind, node, name }: (typeof manifest.left)[number]) =>
    [kind, node, name].filter((part) => part !== undefined).join('/');
  const ids = [...plan.definitions.map(({ id }) => id), ...manifest.left.map(idOf)];
  const stored: Record<string, Amount> = {
    ...stackAmounts(plan.definitions, ids, plan.serviceUses.stored),
    ...amounts,
  };
  for (const [id, services] of plan.serviceUses.stored)
    if (stored[id] && services.length > 0) stored[id] = { ...stored[id], services };
  for (const { id, otherIds } of sharesOf(manifest))
    if (stored[id]) stored[id] = { ...stored[id], sharedAs: otherIds };
  const hasData = manifest.parts.includes('volumes');
  const [local, mounts, outside] = await Promise.all([
    localMountsOf(plan, context.signal),
    findMountPoints(connections, plan, context),
    hasData ? findOutsideData(plan.engines, stored, plan.serviceParts.saveFolders, context) : [],
  ]);
  for (const [id, mount] of mounts) if (stored[id]) stored[id] = { ...stored[id], mount };
  for (const [id, inner] of local?.inner ?? [])
    if (stored[id]) stored[id] = { ...stored[id], inner };
  for (const [id, { instance }] of Object.entries(plan.nodes.stored)) {
    if (instance && stored[id]) stored[id] = { ...stored[id], instance };
  }
  const data = manifest.left.filter(({ kind }) => ['volume', 'folder', 'node'].includes(kind));
  const isExcludedPath = matchesPatterns(connections.folders.exclude);
  const omitted = listOmissions(plan.omissions);
  return {
    stored,
    nodes: plan.nodes.nodes,
    selection: selectionRulesOf(connection),
    excluded: [
      ...data.filter((one) => one.reason === 'notChosen' && !one.undecided).map(idOf),
      ...omitted.excluded,
    ],
    databases,
    nodeProblems: data
      .filter(
        ({ kind, name, reason }) =>
          kind === 'node' &&
          (reason === 'notKept' ||
            data.some((left) => left.node === name && left.reason === 'notKept')),
      )
      .map(({ message }) => message),
    lacking: [
      ...lacking,
      ...data
        .filter(({ reason }) => reason === 'notReached')
        .map((left) => ({
          id: idOf(left),
          cause: 'notReached' as const,
          ...(connection.relay === true && { problem: left.message }),
        })),
      ...outside,
      ...secretsWithoutValues(plan),
      ...omitted.lacking,
      ...(local?.stale ?? []),
      ...plan.serviceParts.lackingImages,
      ...plan.unusedExclusions.map(({ field, pattern }): Lacks[number] => ({
        id: patternId(field, pattern),
        cause: 'unusedExclusion',
        detail: `"${pattern}" in "${field}"`,
      })),
    ],
    unseenUses: plan.serviceUses.unseenUses,
    currentId: (id) =>
      currentShareId(id, manifest, plan.engines) ??
      id.replace(/(?<=^folder\/[^/]+)\/.*/s, connections.folderNames.nameOf),
    isExcluded(id) {
      const [kind, node = '', ...names] = id.split('/');
      if (kind === 'folder') return isExcludedPath(`/${names.join('/')}`, true);
      return (
        kind === 'volume' && isExcluded(connection.excludeVolumes ?? [], names.join('/'), node)
      );
    },
  };
}

/** A container sees only its own mounts. */
async function localMountsOf({ local, groups, engineOf }: BackupPlan, signal: AbortSignal) {
  if (local === undefined || (await findOwnContainerIds()).length > 0) return undefined;
  const contents = groups.flatMap(({ volumes }) =>
    volumes.filter((one) => engineOf(one) === local),
  );
  return readLocalMounts(local, contents, signal);
}

/** A driver provides the values of its secrets again. The files of projects have their own rule. */
function secretsWithoutValues({ definitions, serviceParts, secretsNeed }: BackupPlan): Lacks {
  return definitions
    .filter((definition) => definition.kind === 'secret' && !isMountedFile(definition))
    .filter(
      ({ id, value }) => !serviceParts.secrets.has(id) && !textAt(value, 'Spec', 'Driver', 'Name'),
    )
    .map(({ id, name }) => {
      const problem = serviceParts.left.find((secret) => secret.name === name)?.message;
      return {
        id,
        cause: 'noSecretValue',
        ...(problem ? { problem } : { needsFields: secretsNeed }),
      };
    });
}
