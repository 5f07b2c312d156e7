import type { Description, ReadBackup } from '../../../core/ports';
import type { Action, Fact, Section, Table } from '../../../core/model/sheet';
import { FACT } from '../../../core/model/backupFacts';
import { counted, countText, truncatedListText } from '../../../text/figures';
import {
  damagedNotice,
  figure,
  FILE_VERIFIED,
  listNotice,
  sizeTable,
  tableOf,
  verifiedNotice,
  restoreOnlyAction,
} from '../../shared/sheetParts';
import type { KubernetesChecker } from './checker';
import type { Header, Selection } from './layout';
import { describeGaps, momentNotes } from './gaps';
import { folderOf } from '../objects/paths';
import { dataTables, listData } from './dataTables';
import type { Overview, StoredRelease } from './overview';

/** The page of a backup, and the output of `show --contents`. Of a damaged file, it shows what comes before the damage. */
export function describeBackup(
  { reader: { header, summary }, overview }: KubernetesChecker,
  { report, manifest, error }: ReadBackup,
): Description {
  const total = Object.values(report.counts).reduce((sum, count) => sum + count, 0);
  const isIntact = error === undefined;
  const gaps = summary?.gaps ?? [];
  const missing = (manifest?.gaps ?? describeGaps(gaps, header ?? { resources: [] })).map(
    ({ text, next }) => `${text} ${next}`,
  );
  const readable =
    total === 0
      ? undefined
      : `${counted(total, 'object')}, not verified. You can unpack them with tar, after decrypting the file if needed.`;
  const verified = summary?.data
    ? FILE_VERIFIED
    : verifiedNotice('All objects were read, and the checksum matches.');
  const data = listData(summary?.data);
  const tables = [
    namespaceTable(overview, isIntact),
    ...dataTables(data, isIntact),
    releaseTable(overview, isIntact),
    resourceTable(overview, header, isIntact),
  ];
  return {
    browsable: isIntact,
    exposes: overview.resources.has('secrets')
      ? 'the values of its Secrets.'
      : 'its ConfigMaps and the environment variables of its workloads.',
    document: {
      header,
      gaps: summary?.gaps,
      namespaces: Object.fromEntries(overview.namespaces),
      resources: Object.fromEntries(overview.resources),
      releases: [...overview.releases.values()],
      ...data,
    },
    sheet: {
      title: 'Kubernetes backup',
      verdict: error ? damagedNotice(error, readable) : verified,
      notices: [
        listNotice('warning', 'Not in this backup', [{ lines: missing }]),
        header && listNotice('warning', 'Not from one moment', [{ lines: momentNotes(header) }]),
      ],
      figures: [
        figure(total, 'object'),
        figure(overview.namespaces.size, 'namespace'),
        figure(data.volumes.length, 'volume'),
        figure(data.dumps.length, 'dump'),
        figure(overview.releases.size, 'Helm release'),
        figure(overview.resources.size, 'resource'),
      ],
      facts: header && headerFacts(header),
      sections: [header && selectionSection(header.selection)],
      tables: tables.filter(({ rows }) => rows.length > 0),
    },
  };
}

function headerFacts({ created, kubernetesVersion, cluster, moment }: Header): Fact[] {
  return [
    [FACT.created, created, { as: 'time' }],
    ['Kubernetes', kubernetesVersion],
    ['API server', cluster.server],
    ['Consistency', moment?.except.length === 0 && 'All objects are from one moment'],
    ['Resource version', moment?.resourceVersion, { as: 'code' }],
    ['Cluster ID', cluster.uid, { as: 'code', detail: 'UID of kube-system' }],
  ];
}

function selectionSection({ namespaces, resources, clusterObjects, only }: Selection): Section {
  const text = ({ include = ['all'], exclude }: Selection['resources']) =>
    include.join(', ') + (exclude.length === 0 ? '' : ` except ${truncatedListText(exclude, 100)}`);
  return {
    id: 'selection',
    title: 'Selection',
    facts: [
      ['Only', only?.map((folder) => folder.slice(0, -1)).join(', ')],
      ['Namespaces', !only && text(namespaces)],
      ['Labels of namespaces', namespaces.labels, { as: 'code' }],
      ['Resources', text(resources)],
      ['Labels of objects', resources.labels, { as: 'code' }],
      ['Cluster objects', !only && (clusterObjects ? 'included' : 'excluded')],
    ],
  };
}

function browse(name: string, folder: string): Action {
  return { id: 'browse', on: folder, icon: 'search', title: `Browse ${name}` };
}

function namespaceTable({ namespaces }: Overview, isIntact: boolean): Table {
  const rows = [...namespaces].map(([name, { count, bytes }]) => ({
    cells: [name, count, bytes],
    actions: isIntact ? [restoreOnlyAction(name, `namespace/${name}`)] : [],
    open: isIntact && count > 0 ? browse(name, `namespace/${name}/`) : undefined,
  }));
  return { ...sizeTable('namespace', ['Namespace', 'Objects'], rows), sortBy: 0 };
}

function releaseTable({ releases }: Overview, isIntact: boolean): Table {
  const rows = [...releases.values()].map((release) => {
    const { name, namespace, count } = release;
    const objects = { text: countText(count), value: count, lines: objectLines(release) };
    return {
      cells: [name, namespace, objects],
      actions: isIntact ? [restoreOnlyAction(name, `release/${namespace}/${name}`)] : [],
    };
  });
  const table = tableOf('release', ['Release', 'Namespace', 'Objects'], rows);
  return { ...table, title: 'Helm releases', sortBy: 0 };
}

function objectLines({ objects, count }: StoredRelease): string[] {
  const kinds = [...new Set(objects.map(({ kind }) => kind))].sort();
  const namesOf = (kind: string) => objects.flatMap((one) => (one.kind === kind ? one.name : []));
  return [
    ...kinds.map((kind) => `${kind}: ${namesOf(kind).join(', ')}`),
    ...(count > objects.length ? [`and ${countText(count - objects.length)} more`] : []),
  ];
}

function resourceTable(
  { resources }: Overview,
  header: Header | undefined,
  isIntact: boolean,
): Table {
  const rows = (header?.resources ?? []).flatMap(({ id, namespaced }) => {
    const sum = resources.get(id);
    if (sum === undefined) return [];
    return {
      cells: [id, sum.count, sum.bytes],
      open: isIntact && !namespaced ? browse(id, folderOf({ resource: id })) : undefined,
    };
  });
  return { ...sizeTable('resource', ['Resource', 'Objects'], rows), sortBy: 1 };
}
