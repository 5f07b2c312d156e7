import { advise } from '../../../core/advice';
import { resumeCommand } from '../../../core/backups/halfRestored';
import type { ItemSelector } from '../../../core/model/model';
import type { ResourceChange } from '../../../core/model/changeTypes';
import type { PlanLine, PlannedChange } from '../../../core/model/plan';
import { applicableLines, blocker, warning } from '../../../core/model/planLines';
import type {
  ItemisedPlan,
  ItemisedRequest,
  LoadFormats,
  OpenedRestore,
  RunContext,
} from '../../../core/ports';
import {
  selectingPaths,
  selectorPath,
  isActiveChange,
  SKIP_BY_DEFAULT,
} from '../../../core/model/restoreChoices';
import { resticErrors } from '../../../restic/errors';
import { truncatedListText } from '../../../text/figures';
import { discover } from '../api/discovery';
import { readIdentity } from '../api/identity';
import { isSameCluster } from '../api/sameCluster';
import { safetyScopeOf } from '../backup/safety';
import { isSelected, selectionOf } from '../archive/selection';
import type { KubernetesConnections } from '../connections';
import { pathOf } from '../objects/paths';
import { DataRun, interruptedWork } from '../data/dataRun';
import { DataSelection } from './data/dataSelection';
import { markFilledClaims, placesOf, planData, replacedData } from './data/planData';
import { fallbackLines } from './data/planDatabases';
import type { ListedFolders } from './data/savedFiles';
import { prepareWriters, verifyData } from './data/verifyData';
import { linkWorkloads } from './data/writeData';
import { guardStarts, unknownMarkLines } from './data/startGuard';
import { changesOf, overwrites } from './changes';
import { notRunningLines } from './check/checkRestored';
import { assertValidChoices, newNamespaces } from './choices';
import { readChosen } from './chosenObjects';
import { Cluster } from '../cluster/cluster';
import { backupLines, readTarget } from './plan/backupLines';
import { planSteps } from './plan/planSteps';
import { Patches } from './patch/patches';
import { isRenamed, renamed } from './rename/rename';
import { HelmReleases } from './helmReleases';
import { archiveSource } from './sources';
import { isWritten, type Step } from './step';
import { applyPlan } from './applyPlan';
import { missingData, foreignData } from './check/missingData';
import { workloadOfUser } from '../data/site/workloads';
import { processorLines } from './plan/processors';
import { settingLines } from './plan/readers';

export function openRestore(
  connections: KubernetesConnections,
  loadFormats: LoadFormats | undefined,
  request: ItemisedRequest,
): OpenedRestore {
  return {
    verifyData: async (changes, context) =>
      verifyData(await DataRun.open(connections, context), { ...request, changes }),
    plan: (context) => planObjects(connections, loadFormats, request, context),
  };
}

async function planObjects(
  connections: KubernetesConnections,
  loadFormats: LoadFormats | undefined,
  request: ItemisedRequest,
  context: RunContext,
): Promise<ItemisedPlan> {
  const { open, content, choices, safetyBackup, data, cachedReads, listings } = request;
  assertValidChoices(choices);
  const patches = await Patches.read(choices);
  const { only = [] } = choices;
  const namespaces = newNamespaces(choices);
  const client = await connections.client();
  const { server, uid = '' } = await readIdentity(client, 'default', context.signal);
  const clusterId = `${server} ${uid}`.trim();
  connections.helpers.takeOver(clusterId, cachedReads);
  const { resources } = await discover(client, context.signal);
  const configured = selectionOf(connections.settings, resources);

  context.progress({ phase: 'Reading the selected objects from the backup' });
  const selection = new DataSelection(choices);
  const stream = await open();
  const snapshot =
    content.format === 'etcd' && loadFormats
      ? new (await import('./etcdSource')).EtcdSource(stream, connections, await loadFormats())
      : undefined;
  const { objects, names, excepted, records, savedSettings, ...backup } = await readChosen(
    snapshot?.read ?? archiveSource(stream),
    choices.only,
    choices.except,
    selection.claims,
  );
  const sources = renamed(patches.apply(objects), namespaces);
  const target = await readTarget(client, backup, sources, context.signal);
  const isOriginal = isSameCluster(backup.header.cluster, target) === true;
  for (const source of sources) source.isCopy = !isOriginal || isRenamed(source);
  const stored = backup.summary.data;
  patches.applyToDumps(stored);
  if (stored) markFilledClaims(sources, stored, selection);
  const helm = new HelmReleases(client, connections.settings.kubeconfig);
  await helm.adapt(sources, records, context.signal);
  const { steps, items } = await planSteps(client, sources, choices, context);
  items.push(...helm.review(steps));
  if (stored && !data)
    throw resticErrors.noRepository({
      message: 'The data of this backup is in repositories that are not next to its file.',
    });
  const cluster = new Cluster(client, context.signal, 'dryRun');
  const run = await DataRun.open(connections, context);
  const listed: ListedFolders = { folders: new Map(), listings: { ...listings } };
  const planning = { cluster, run, choices, listed, records: connections.records };
  const dataPlan = stored && data && (await planData(stored, steps, { ...planning, data }));
  if (dataPlan) await prepareWriters(dataPlan.fills, { run, data });
  if (dataPlan) linkWorkloads(dataPlan, steps);
  const written = await guardStarts(
    cluster,
    connections.records,
    steps,
    placesOf(dataPlan ?? {}, steps),
  );
  const expected = {
    restarted: written.users.flatMap((user) => workloadOfUser(user) ?? []),
    missingData: new Map([
      ...missingData(steps, backup.summary.gaps, choices),
      ...foreignData(dataPlan?.fills ?? [], choices),
    ]),
  };
  const { fills = [], reloads = [], loads = [], items: dataItems = [] } = dataPlan ?? {};
  const lacksSecrets =
    safetyBackup !== undefined && (safetyBackup.encryption?.kind ?? 'none') === 'none';
  const exceptedIds = new Set(excepted.map(({ id }) => id));
  const changes = [
    ...changesOf(
      steps.filter(({ id }) => !exceptedIds.has(id)),
      names,
      only,
      (ref) => isSelected(configured, ref) && !(lacksSecrets && ref.resource === 'secrets'),
    ),
    ...[...fills, ...reloads].flatMap((one) => one.changes),
    ...loads.map(({ change }) => change),
    ...excepted.map((one): ResourceChange => ({
      ...one,
      action: 'leave',
      chosen: false,
    })),
  ];
  const pathsOf = (some: Step[]) => some.map(({ ref }) => pathOf(ref));
  return {
    items: applicableLines(
      // They begin with what a copy would take over.
      ...items,
      lacksSecrets && secretsBlocker(steps),
      ...steps.filter((step) => isWritten(step) && exceptedIds.has(step.id)).map(neededBlocker),
      notFoundWarning(only, changes, snapshot?.unreadablePaths),
      ...(snapshot?.lines(steps, choices) ?? []),
      ...backupLines(backup, target, { steps, choices, client }),
      ...(await processorLines(cluster, backup.processors, {
        steps,
        writesFiles: fills.some((one) => one.changes.some(isActiveChange)),
      })),
      interruptedWarning(await interruptedWork(connections), connections.name),
      ...patches.lines(steps),
      ...dataItems,
      ...(await settingLines(cluster, { steps, restarted: expected.restarted, savedSettings })),
      ...unknownMarkLines(steps),
      ...fallbackLines(fills, written.records),
      ...(changes.some(isActiveChange) ? [] : await notRunningLines(cluster, steps, context)),
    ),
    changes,
    choices: patches.choices,
    data: written,
    conflictPolicies: SKIP_BY_DEFAULT,
    clusterId,
    ...(dataPlan && {
      listings: listed.listings,
      // Earlier reads keep their time.
      cachedReads: {
        ...run.helpers.readsOf(clusterId, context.clock.now().getTime()),
        ...cachedReads,
      },
    }),
    safety: safetyScopeOf({
      created: pathsOf(steps.filter((step) => isWritten(step) && !overwrites(step))),
      overwritten: [
        ...pathsOf(steps.filter(overwrites)),
        ...(dataPlan ? replacedData(dataPlan) : []),
      ],
    }),
    apply: (access, applying) =>
      applyPlan(
        connections,
        { ...request, steps, changes, dataPlan, helm, expected },
        access,
        applying,
      ),
  };
}

function secretsBlocker(steps: readonly Step[]): PlanLine | false {
  const secrets = steps.filter((step) => overwrites(step) && step.ref.resource === 'secrets');
  return (
    secrets.length > 0 &&
    blocker(
      'kubernetes.safetyUnencrypted',
      "The safety backup can't contain Secrets, because it is not encrypted",
      `Set "encryption" for this cluster, restore without a safety backup, or leave out ${truncatedListText(secrets.map(({ id }) => id))}.`,
    )
  );
}

function interruptedWarning(work: readonly string[], cluster: string): PlanLine | false {
  return (
    work.length > 0 &&
    warning(
      'kubernetes.interrupted',
      `An interrupted run has yet to ${truncatedListText(work)}`,
      advise`A restore does that first. If nothing is left to restore, run ${resumeCommand(cluster)}.`,
    )
  );
}

function neededBlocker({ id }: Step): PlanLine {
  return blocker(
    'kubernetes.needed',
    `${id} is left out, but must be changed for its claim`,
    'Choose it too, or leave out the claim.',
  );
}

function notFoundWarning(
  only: readonly ItemSelector[],
  changes: readonly PlannedChange[],
  unreadable: readonly string[] = [],
): PlanLine | false {
  const found = new Set([...changes.flatMap(selectingPaths), ...unreadable]);
  const missing = only.map(selectorPath).filter((path) => !found.has(path));
  return (
    missing.length > 0 &&
    warning(
      'kubernetes.notInBackup',
      `The backup does not contain ${truncatedListText(missing)}`,
      'Check the name, or select another backup.',
      { isLack: true },
    )
  );
}
