import { Readable } from 'node:stream';
import { defined } from '../../../core/util/defined';
import type { ContentsGroup, ContentsItem } from '../../../core/model/model';
import type { BackupSource, RunContext } from '../../../core/ports';
import { counted } from '../../../text/figures';
import type { DcosConnections } from '../api/connections';
import { readGroups, readGroupsWithCounts } from './readGroups';
import {
  MARATHON_KINDS,
  type MarathonKind,
  type MarathonObject,
  type MarathonTree,
} from './layout';
import { exportText, objectText } from './tree';
import { readMarathonInfo } from './readStatus';
import { readRelease } from '../status';

/** Notes that are stored with every export. */
const EXPORT_NOTES = [
  'A Marathon export, not a backup: DC/OS can’t be restored from it.',
  'It contains the groups that this login can see. Environment variables of apps may contain secrets.',
];

/**
 * Reads Marathon's groups as one document (marathon/layout.ts). Nothing restarts.
 *
 * @throws `dcos.*`, `http.*`
 */
export async function exportGroups(
  dcos: DcosConnections,
  context: RunContext,
): Promise<BackupSource> {
  const api = await dcos.api();
  context.progress({ phase: 'Reading Marathon’s groups' });
  // Read first, so that a user without the permission gets the error that names it.
  const groups = await readGroups(api, context);
  const [release, { version: marathonVersion, frameworkId }] = await Promise.all([
    readRelease(api, context),
    readMarathonInfo(api, context),
  ]);
  const { version } = release;
  const { origin } = new URL(dcos.connection.address);
  const text = exportText(groups, {
    takenAt: context.clock.now().toISOString(),
    address: origin,
    ...defined({ dcosVersion: version, marathonVersion }),
  });
  const bytes = Buffer.from(text);
  return {
    stream: Readable.from([bytes]),
    size: bytes.length,
    ...defined({ systemVersion: version }),
    notes: [...EXPORT_NOTES],
    phase: 'Exporting',
    origin: { address: origin, ...defined({ clusterId: frameworkId }) },
  };
}

/**
 * Returns the current text of a group, app or pod as in an export, or undefined if it does not exist. @throws `dcos.*`,
 * `http.*`
 */
export async function readLiveObjectText(
  dcos: DcosConnections,
  id: string,
  context: RunContext,
): Promise<string | undefined> {
  return objectText(await readGroups(await dcos.api(), context), id);
}

/** Reads all of Marathon's groups for the tree view. @throws `dcos.*`, `http.*` */
export async function readMarathonContents(
  dcos: DcosConnections,
  context: RunContext,
): Promise<ContentsGroup[]> {
  const root = await readGroupsWithCounts(await dcos.api(), context);
  return [{ id: 'marathon', title: 'Marathon', items: [groupItem(root)] }];
}

function groupItem(group: MarathonTree): ContentsItem {
  const { groups = [], apps = [], pods = [] } = group;
  const sorted = <T extends MarathonObject>(objects: readonly T[]) =>
    [...objects].sort((a, b) => (a.id < b.id ? -1 : 1));
  const children = [
    ...sorted(groups).map(groupItem),
    ...sorted(apps).map(appItem),
    ...sorted(pods).map(podItem),
  ];
  const childCounts = [
    countText(groups.length, 'group'),
    countText(apps.length, 'app'),
    countText(pods.length, 'pod'),
  ].filter((text) => text !== undefined);
  return {
    ...baseItem(MARATHON_KINDS.group, group),
    description: childCounts.length === 0 ? 'empty' : childCounts.join(', '),
    state: children.some(({ state }) => state === 'warning') ? 'warning' : 'good',
    children,
  };
}

function appItem(app: MarathonObject): ContentsItem {
  const [instances, running, unhealthy] = ['instances', 'tasksRunning', 'tasksUnhealthy'].map(
    (name) => (typeof app[name] === 'number' ? app[name] : undefined),
  );
  const hasCounts = instances !== undefined && running !== undefined;
  const unhealthyText =
    unhealthy === undefined || unhealthy === 0 ? '' : `, ${unhealthy} unhealthy`;
  const image = imageOf(app);
  return {
    ...baseItem(MARATHON_KINDS.app, app),
    ...(hasCounts && { description: `${running} of ${instances} running${unhealthyText}` }),
    state: !hasCounts
      ? 'unknown'
      : running < instances || unhealthyText !== ''
        ? 'warning'
        : 'good',
    facts: [['Id', app.id], ...(image === undefined ? [] : [['Image', image] as [string, string]])],
  };
}

function podItem(pod: MarathonObject): ContentsItem {
  const containers = Array.isArray(pod['containers']) ? pod['containers'].length : 0;
  const counted = countText(containers, 'container');
  return {
    ...baseItem(MARATHON_KINDS.pod, pod),
    description: counted === undefined ? 'pod' : `pod, ${counted}`,
    facts: [
      ['Id', pod.id],
      ['State', 'Cluster Backup does not check whether pods are running'],
    ],
  };
}

/** Builds an item with the state "unknown". */
function baseItem(kind: MarathonKind, { id }: MarathonObject): ContentsItem {
  const name = id === '/' ? '/' : (id.split('/').at(-1) ?? id);
  return { id: `${kind}/${id}`, kind, name, state: 'unknown', facts: [['Id', id]] };
}

function imageOf({ container }: MarathonObject): string | undefined {
  const { docker } = (container ?? {}) as { docker?: { image?: unknown } | null };
  return typeof docker?.image === 'string' ? docker.image : undefined;
}

function countText(count: number, noun: string): string | undefined {
  return count === 0 ? undefined : counted(count, noun);
}
