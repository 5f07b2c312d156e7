import { posix } from 'node:path';
import { textToShown } from '../../../core/util/fileName';
import { defined } from '../../../core/util/defined';
import { missingObjectsText } from '../../../core/model/model';
import type { Description, ReadBackup } from '../../../core/ports';
import {
  type Action,
  applicableEntries,
  type Cell,
  type Fact,
  type Notice,
  type Row,
  type Sheet,
  type Table,
} from '../../../core/model/sheet';
import { FACT } from '../../../core/model/backupFacts';
import { counted } from '../../../text/figures';
import {
  browseAction,
  damagedNotice,
  figure,
  FILE_VERIFIED,
  listNotice,
  sizeTable,
  tableOf,
  verifiedNotice,
} from '../../shared/sheetParts';
import { readNotes } from '../archive/notes';
import { INCOMPLETE_CODE, refusalsOf, refusalText } from '../archive/refusals';
import type { SwarmChecker } from '../archive/checker';
import {
  listDefinitions,
  type ListedDefinition,
  type ServiceFacts,
} from '../objects/definitionFacts';
import {
  type ContentSummary,
  isServiceList,
  SERVICE_LIST,
  type SwarmManifest,
  type SwarmSummary,
  streamsOf,
} from '../archive/layout';
import { objectText } from '../data/contents';
import { FOLDERS_PREFIX } from '../objects/folders/coverage';
import { isMountedFile, projectFilesText } from '../objects/mountedFiles';
import { stackRestoreActions } from './stackActions';

/** A volume, a mounted folder, a dump, an image or the Raft folder, as an archive contains it. */
export interface ArchiveContent extends Omit<ContentSummary, 'sha256'> {
  /** `volume/<node>/<name>` or `folder/<node>/<path>`. Absent for other contents. */
  id?: string;
  /** Empty for dumps and images. */
  node: string;
  /** For contents other than volumes: `/srv/shop/db`, `raft`, `dump/shop_db/dump`, `image/web:1`. */
  name: string;
  /** Set for a share: its other nodes. */
  sharedWith?: string[];
  driver?: string;
  stack?: string;
  services: string[];
  /** Services that were scaled to zero while the volume was read. */
  stopped?: string[];
  /** The patterns for the paths that a volume's content lacks. */
  excluded?: string[];
  /** False if the archive is cut off or damaged within this content. */
  whole: boolean;
}

/** Everything that was found while reading an archive. */
export interface ArchiveFindings {
  /** Absent if it could not be read from a damaged archive. */
  manifest?: SwarmManifest;
  summary?: SwarmSummary;
  definitions: ListedDefinition[];
  /** The stacks that have a Compose file in the archive. */
  stacks: string[];
  contents: ArchiveContent[];
}

export function describeArchive(checker: SwarmChecker, read: ReadBackup): Description {
  const { manifest, summary, head } = checker;
  const definitions = listDefinitions(head.definitions, manifest?.secrets ?? []);
  const stacks = [...head.stacks.keys()];
  const contents = namedContents(checker);
  const found = { ...defined({ manifest, summary }), definitions, stacks, contents };
  // Passwords may be in files that do not look like secrets.
  const files = projectFilesText(definitions);
  return {
    sheet: buildSheet(found, read),
    browsable: manifest !== undefined,
    exposes: `the containers’ environments, ${manifest?.secrets ? 'secrets, ' : ''}configs and data in it.${files ? ` ${files} They may contain passwords.` : ''}`,
    document: {
      product: { id: 'swarm', title: isOfSwarm(manifest) ? 'Swarm backup' : 'Docker backup' },
      ...found,
    },
  };
}

/** A backup of a machine without a swarm has projects instead of stacks. */
function isOfSwarm(manifest: SwarmManifest | undefined): boolean {
  return (manifest?.swarm ?? manifest?.raft) !== undefined;
}

function namedContents({ manifest, contents }: SwarmChecker): ArchiveContent[] {
  const { volumes = [], folders = [], images = [], raft } = manifest ?? {};
  const names = new Map<string, Partial<ArchiveContent>>();
  for (const { folder, name } of images) names.set(folder, { node: '', name: `image/${name}` });
  for (const { folder, id, service } of streamsOf(manifest ?? {})) {
    names.set(folder, { node: '', name: id, services: [service] });
  }
  for (const { folder, mountedBy: _, ...volume } of volumes) {
    names.set(folder, defined(volume));
  }
  for (const { folder, id, node, name, stack, sharedWith } of folders) {
    names.set(folder, defined({ id, node, name: `/${name}`, stack, sharedWith }));
  }
  const raftState = { node: raft?.node ?? '', name: 'raft', services: [] };
  return contents.map((content) => ({ ...content, ...raftState, ...names.get(content.folder) }));
}

function buildSheet(found: ArchiveFindings, { report, error }: ReadBackup): Sheet {
  const { manifest, definitions, contents } = found;
  const files = report.counts['File'] ?? 0;
  // Incomplete contents are already listed in the notes.
  const lines = refusalsOf(report.facts)
    .filter(({ code }) => code !== INCOMPLETE_CODE)
    .map(refusalText);
  const count = (kind: string) =>
    figure(definitions.filter((one) => one.kind === kind).length, kind);
  const stacks = stacksTable(found);
  const folders = contents.filter(({ id }) => id?.startsWith(FOLDERS_PREFIX));
  const volumes = contents.filter((content) => content.id && !folders.includes(content));
  const others = tableOf(
    'definition',
    ['Name', 'Kind', 'Details'],
    definitions.flatMap(otherDefinitionRow),
  );
  return {
    title: `Docker${isOfSwarm(manifest) ? ' Swarm' : ''} backup${manifest && !isServiceList(manifest) ? ` of ${manifest.cluster}` : ''}`,
    verdict: buildVerdict(found, files, error),
    notices: [notesNotice(found), listNotice('warning', 'Will not be restored', [{ lines }])],
    figures: [
      figure(stacks.rows.length, isOfSwarm(manifest) ? 'stack' : 'project'),
      ...['service', 'container'].map(count),
      figure(volumes.length, 'volume'),
      figure(folders.length, 'folder'),
      figure(files, 'file'),
      ...['network', 'config', 'secret', 'node'].map(count),
    ],
    facts: manifest && manifestFacts(manifest, found.summary?.readLive?.length),
    tables: [
      stacks,
      tableOf('service', ['Service', 'Image', 'Runs', 'Uses'], definitions.flatMap(serviceRow)),
      tableOf(
        'container',
        ['Container', 'Image', 'State', 'Uses'],
        definitions.flatMap(containerRow),
      ),
      sizeTable('volume', ['Volume', 'Files'], volumes.map(volumeRow)),
      sizeTable(
        'folder',
        ['Mounted folder or file', 'Files'],
        folders.map((one) => folderRow(one, definitions)),
      ),
      {
        ...sizeTable(
          'part',
          ['Dump, log or image', 'Files'],
          // These are restored as a whole, and have this size on the cluster's page.
          contents
            .filter(({ id }) => !id)
            .map((one) => volumeRow({ ...one, fileBytes: one.bytes })),
        ),
        title: 'Other data',
      },
      { ...others, title: 'Other definitions', sortBy: 1 },
    ],
  };
}

const MODE_TEXTS: Readonly<Record<string, string>> = {
  live: 'Live: containers kept running',
  consistent: 'Consistent: nothing wrote to the volumes while they were read',
  cold: 'Cold: the engine was stopped',
};

const PART_TEXTS: Readonly<Record<SwarmManifest['parts'][number], string>> = {
  definitions: 'definitions',
  secrets: 'values of secrets',
  volumes: 'files of volumes and folders',
  dumps: 'database dumps',
  images: 'container images that no registry is known to have',
  raft: 'Raft state',
};

/** @param readLiveCount how many volumes may have been written to while they were read */
function manifestFacts(manifest: SwarmManifest, readLiveCount: number | undefined): Fact[] {
  const { created, cluster, engine, swarm, mode, parts, only, raft } = manifest;
  if (isServiceList(manifest)) return [[FACT.created, created, { as: 'time' }]];
  const size = swarm && `${counted(swarm.nodes, 'node')}, ${counted(swarm.managers, 'manager')}`;
  const locked = raft?.autolock ? 'Autolock is on: the unlock key is needed to read it' : undefined;
  return [
    [FACT.created, created, { as: 'time' }],
    [FACT.cluster, cluster],
    [
      FACT.mode,
      MODE_TEXTS[mode] ?? mode,
      readLiveCount ? { detail: `Not so for ${counted(readLiveCount, 'volume')}` } : {},
    ],
    ['Contains', parts.map((part) => PART_TEXTS[part]).join(', ')],
    ['Only', only?.map(({ kind, name }) => `${kind} ${name}`).join(', ')],
    ['Engine', `${engine.name}, ${engine.version}`, { detail: `API ${engine.apiVersion}` }],
    ['Swarm', swarm?.id, { as: 'code', detail: size }],
    [
      'Swarm state',
      swarm && swarmStateText(manifest),
      { detail: swarm && !raft ? WITHOUT_RAFT : undefined },
    ],
    ['Autolock', swarm?.autolock && 'on'],
    ['Raft state', raft && `of ${raft.node}, ${raft.taken}`, { detail: locked }],
  ];
}

const WITHOUT_RAFT =
  'The Raft state is not in this backup. A new swarm gets another ID and certificates, and lacks the secrets whose values are not stored';

function swarmStateText({ parts, only, raft }: SwarmManifest): string {
  if (raft !== undefined) return 'Protected, with the Raft state';
  if (!parts.includes('definitions')) return 'Not protected';
  return only
    ? 'Only the selected objects are created again'
    : 'Its objects are created again from their definitions';
}

const SERVICE_LIST_VERDICT: Notice = {
  tone: 'warning',
  title: 'Only services',
  text: `This output of "${SERVICE_LIST}" has no volumes, networks, configs or secrets, and no checksum.`,
};

function buildVerdict(found: ArchiveFindings, files: number, error: ReadBackup['error']): Notice {
  const { manifest, definitions, contents } = found;
  if (error !== undefined) {
    if (manifest === undefined) {
      return damagedNotice(error, 'nothing.', 'Not a Docker backup, or damaged at the beginning');
    }
    const folders = new Set(manifest.volumes.map(({ folder }) => folder));
    const complete = contents.filter(({ whole, folder }) => whole && folders.has(folder)).length;
    const volumes = manifest.volumes.length;
    const read = ['its manifest', counted(definitions.length, 'definition')];
    if (volumes > 0) read.push(`${complete} of ${counted(volumes, 'volume')}`);
    // The checksums are at the end of the archive, and are compared only up to the first difference.
    return damagedNotice(error, `${read.join(', ')}. Their contents may be wrong.`);
  }
  if (isServiceList(manifest)) return SERVICE_LIST_VERDICT;
  const data = manifest?.folders?.length ? 'volumes and folders,' : 'volumes';
  const intactText = `every checksum matches, over ${counted(files, 'file')} of its ${data} and every definition.`;
  const lacking = leftOutObjects(found).filter(({ reason }) => reason === 'notKept');
  const fileText = found.summary?.incremental && FILE_VERIFIED.text;
  if (lacking.length === 0 && fileText) return FILE_VERIFIED;
  if (lacking.length === 0) return verifiedNotice(`The archive is intact and ${intactText}`);
  const text = `${missingObjectsText(lacking.map(({ name }) => name))} ${fileText ?? `Its content is intact: ${intactText}`}`;
  return { tone: 'warning', title: 'Incomplete', text };
}

/** Lists the cluster's objects that are not in the archive. */
function leftOutObjects({ manifest, summary }: ArchiveFindings) {
  const cutShort = withContentNames(manifest, summary?.incomplete);
  const left = (manifest?.left ?? []).map((one) => ({
    ...one,
    name: objectText(one),
    reason: one.undecided === undefined ? one.reason : 'undecided',
  }));
  return [...cutShort.map((one) => ({ ...one, reason: 'notKept' })), ...left];
}

/** Adds the name of the volume or dump to messages about archive folders. */
function withContentNames(
  manifest?: SwarmManifest,
  messages: { folder: string; message: string }[] = [],
) {
  const names = new Map(
    manifest?.volumes.map((one) => [one.folder, objectText({ ...one, kind: 'volume' })]),
  );
  for (const one of manifest?.folders ?? [])
    names.set(one.folder, objectText({ ...one, kind: 'folder' }));
  for (const one of streamsOf(manifest ?? {}))
    names.set(one.folder, `dump ${one.service}/${one.name}`);
  return messages.map(({ folder, message }) => ({ name: names.get(folder) ?? folder, message }));
}

function notesNotice(found: ArchiveFindings): Notice | undefined {
  const { manifest, summary } = found;
  const left = leftOutObjects(found);
  const line = ({ name, message }: { name: string; message: string }) => `${name}: ${message}`;
  const linesFor = (reason: string) => left.filter((one) => one.reason === reason).map(line);
  const live = withContentNames(manifest, summary?.readLive).map(line);
  // Objects that were left out have their own groups.
  const lines = readNotes(manifest).flatMap(({ kind, text }) => (kind === 'leftOut' ? [] : text));
  const tone = left.some(({ reason }) => reason !== 'notChosen') ? 'warning' : 'info';
  return listNotice(tone, left.length === 0 ? 'Notes' : 'What is not in this backup', [
    { title: 'Could not be read', lines: linesFor('notKept') },
    { title: 'Not reached', lines: linesFor('notReached') },
    { title: 'Not decided', lines: linesFor('undecided') },
    { title: 'Left out by choice', lines: linesFor('notChosen') },
    { title: 'Read while containers were running', lines: live },
    left.length + live.length === 0 ? { lines } : { title: 'Remarks', lines },
  ]);
}

function stacksTable({ definitions, stacks, manifest }: ArchiveFindings): Table {
  const members = new Map<string, { services: Set<string>; others: number }>();
  for (const { stack, kind, id, container } of definitions) {
    if (stack === undefined) continue;
    const stackMembers = members.get(stack) ?? { services: new Set<string>(), others: 0 };
    if (kind === 'service' || kind === 'container')
      stackMembers.services.add((isOfSwarm(manifest) ? container?.service : undefined) ?? id);
    else stackMembers.others++;
    members.set(stack, stackMembers);
  }
  const notes = readNotes(manifest);
  const withFile = new Set(stacks);
  const rows = [...members].map(([name, { services, others }]): Row => {
    const cells = [name, services.size, others];
    const restores = stackRestoreActions(name, manifest?.only);
    if (!isOfSwarm(manifest)) return { cells, actions: restores };
    const title = `Open stack ${name} as Compose`;
    const open = { id: 'compose', on: name, icon: 'file-code', title };
    if (withFile.has(name)) return { cells: [...cells, 'Yes'], actions: [open, ...restores] };
    const reason =
      notes.find(({ kind, object }) => kind === 'noComposeFile' && object === name)?.text ??
      'There is none in this backup. Its definitions are complete.';
    return { cells: [...cells, reason], actions: restores };
  });
  const count = (title: string) => ({ title, figures: 'count' as const });
  const others = count('Other objects');
  const table = isOfSwarm(manifest)
    ? tableOf('stack', ['Stack', count('Services'), others, 'As a Compose file'], rows)
    : tableOf('project', ['Project', count('Containers'), others], rows);
  return { ...table, sortBy: 0 };
}

function serviceRow(definition: ListedDefinition): Row[] {
  const { service } = definition;
  if (service === undefined) return [];
  const texts = {
    global: 'on every node',
    globalJob: 'job, once on every node',
    replicatedJob: `job, ${counted(service.replicas ?? 1, 'time')}`,
    replicated: counted(service.replicas ?? 1, 'replica'),
  };
  const runs = { text: texts[service.mode], value: service.replicas ?? -1 };
  return [definitionRow(definition, { text: service.image, as: 'code' }, runs, usesCell(service))];
}

function containerRow(definition: ListedDefinition): Row[] {
  const { container } = definition;
  if (container === undefined) return [];
  const state = container.running ? 'running' : 'stopped';
  return [
    definitionRow(definition, { text: container.image, as: 'code' }, state, usesCell(container)),
  ];
}

function otherDefinitionRow(definition: ListedDefinition): Row[] {
  const { kind, detail = '' } = definition;
  return ['service', 'container', 'volume', 'folder'].includes(kind)
    ? []
    : [definitionRow(definition, kind, detail)];
}

function definitionRow(definition: ListedDefinition, ...cells: Cell[]): Row {
  const { id, stack, node } = definition;
  const name = isMountedFile(definition) ? `/${definition.name}` : definition.name;
  // Only a project's objects belong to one machine.
  const owner = stack && `${node === undefined ? 'stack' : 'project'} ${stack}`;
  const lines = applicableEntries([owner, node !== undefined && node !== name && `on ${node}`]);
  return { cells: [{ text: name, lines }, ...cells], actions: definitionActions(id, name) };
}

function usesCell({ mounts = [], ports = [], ...uses }: Partial<ServiceFacts>): Cell {
  const lines = applicableEntries([
    ...mounts,
    ...ports.map((port) => `port ${port}`),
    namesLine('networks:', uses.networks),
    namesLine('secrets:', uses.secrets),
    namesLine('configs:', uses.configs),
  ]);
  return { text: '', value: lines.length, lines };
}

function namesLine(start: string, names: readonly string[] = []): string | false {
  return names.length > 0 && `${start} ${names.join(', ')}`;
}

function definitionActions(on: string, name: string): Action[] {
  return [
    { id: 'json', on, icon: 'json', title: `Open ${name} as JSON` },
    { id: 'compare', on, icon: 'diff', title: `Compare ${name} with live` },
  ];
}

function folderRow(content: ArchiveContent, definitions: readonly ListedDefinition[]): Row {
  const { id = '', name } = content;
  const isFile = definitions.some((one) => one.id === id && one.detail === 'file');
  const browse = browseAction(name, textToShown(isFile ? posix.dirname(id) : id));
  return { cells: volumeRow(content).cells, actions: [browse] };
}

function volumeRow(content: ArchiveContent): Row {
  const { id, name, node, files, fileBytes, whole, special, links, sharedWith } = content;
  const lines = applicableEntries([
    sharedWith
      ? namesLine('on a share of', [node, ...sharedWith].sort())
      : node !== '' && `on ${node}`,
    namesLine('used by', content.services),
    namesLine('scaled to zero:', content.stopped),
    namesLine(
      'left out:',
      content.excluded?.filter((pattern) => !pattern.startsWith('!')),
    ),
    namesLine(
      'except for',
      content.excluded?.flatMap((pattern) => /^!(.*)/.exec(pattern)?.[1] ?? []),
    ),
    links > 0 && counted(links, 'link'),
    special > 0 && counted(special, 'special file'),
    !whole && 'incomplete: the archive ends here or is damaged',
  ]);
  const text = id === undefined && name === 'raft' ? 'Raft state' : name;
  const cells: Cell[] = [{ text, lines, tone: whole ? undefined : 'bad' }, files, fileBytes];
  if (id === undefined) return { cells };
  const browse = browseAction(name, textToShown(id));
  return { cells, actions: [browse, ...definitionActions(id, name)] };
}
