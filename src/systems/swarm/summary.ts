import { defined } from '../../core/defined';
import { pathName } from '../../core/contents/pathName';
import { lacksText } from '../../core/model';
import type {
  ReadBackup,
  Summary,
  SummaryAction,
  SummaryCell,
  SummaryReader,
  SummaryRow,
  SummaryTable,
  Verdict,
} from '../../core/ports';
import { damaged, fact, figuresOf } from '../../core/summary';
import { counted } from '../../text/figures';
import { SwarmChecker } from './archive/checker';
import { listDefinitions } from './archive/definitionFacts';
import type { ListedDefinition, ServiceFacts } from './archive/definitionFacts';
import type {
  ContentSummary,
  Definition,
  SwarmManifest,
  SwarmSummary as ArchiveSummary,
} from './archive/layout';
import { projectFilesText } from './containers/mountedFiles';

/** A volume, a dump, an image or the Raft folder, as an archive contains it. */
export interface ArchiveContent extends Omit<ContentSummary, 'sha256'> {
  /** `volume/<node>/<name>`; absent for all others. */
  id?: string;
  /** Empty for dumps and images. */
  node: string;
  /** Of others than volumes: `raft`, `dump/shop_db/dump`, `image/web:1`. */
  name: string;
  driver?: string;
  stack?: string;
  services: string[];
  /** Services that were held at zero while it was read. */
  stopped?: string[];
  /** False where the archive ends or breaks before its end. */
  whole: boolean;
}

/** What a reading of an archive found. */
export interface ArchiveFindings {
  /** Absent where a damaged archive did not yield it. */
  manifest?: SwarmManifest;
  summary?: ArchiveSummary;
  definitions: ListedDefinition[];
  /** Stacks that are also there as Compose files. */
  stacks: string[];
  contents: ArchiveContent[];
}

/** Takes down what a backup holds while it is checked, and sums it up. */
export class SwarmSummaryReader extends SwarmChecker implements SummaryReader {
  private readonly definitions: Definition[];
  private readonly stacks: string[];

  constructor() {
    const definitions: Definition[] = [];
    const stacks: string[] = [];
    super({
      definition: (definition) => void definitions.push(definition),
      stack: (name) => void stacks.push(name),
    });
    this.definitions = definitions;
    this.stacks = stacks;
  }

  get findings(): ArchiveFindings {
    const { manifest, summary, stacks } = this;
    return {
      ...defined({ manifest, summary }),
      definitions: listDefinitions(this.definitions),
      stacks,
      contents: this.contents.map((content) => placed(content, manifest)),
    };
  }

  sumUp(read: ReadBackup): Summary {
    return summaryOf(this.findings, this.partial().counts['File'] ?? 0, read);
  }
}

function placed(
  content: Omit<ContentSummary, 'sha256'> & { whole: boolean },
  manifest: SwarmManifest | undefined,
): ArchiveContent {
  const volume = manifest?.volumes.find(({ folder }) => folder === content.folder);
  if (volume === undefined) {
    const dump = manifest?.dumps?.find(({ folder }) => folder === content.folder);
    if (dump !== undefined) {
      return { ...content, node: '', name: dump.id, services: [dump.service] };
    }
    const image = manifest?.images?.find(({ folder }) => folder === content.folder);
    if (image !== undefined) {
      return { ...content, node: '', name: `image/${image.name}`, services: [] };
    }
    return { ...content, node: manifest?.raft?.node ?? '', name: 'raft', services: [] };
  }
  const { id, node, name, driver, stack, services, stopped } = volume;
  return { ...{ ...content, id, node, name, driver, services }, ...defined({ stack, stopped }) };
}

/** What a table calls it. */
export function contentTitle({ id, name }: Pick<ArchiveContent, 'id' | 'name'>): string {
  return id === undefined && name === 'raft' ? 'Raft state' : name;
}

const MODES: Readonly<Record<string, string>> = {
  live: 'Live: services kept running',
  consistent: 'Consistent: nothing wrote to the volumes while they were read',
  cold: 'Cold: the engine was stopped',
};

/** @param files in all volumes */
export function summaryOf(found: ArchiveFindings, files: number, { error }: ReadBackup): Summary {
  const { manifest, definitions, contents } = found;
  const of = (kind: string) => definitions.filter((one) => one.kind === kind).length;
  const isWhole = error === undefined && manifest !== undefined;
  return {
    title: `Docker Swarm backup${manifest === undefined ? '' : ` of ${manifest.cluster}`}`,
    ...defined({ taken: manifest?.created }),
    verdict: verdictOn(found, files, error),
    ...(isWhole ? {} : { unfit: 'Only an intact backup can be restored.' }),
    opens: manifest !== undefined,
    notices: noticesOf(found),
    figures: figuresOf([
      [stacksOf(definitions).length, 'stack', 'stacks'],
      [of('service'), 'service', 'services'],
      [of('container'), 'container', 'containers'],
      [contents.filter(({ id }) => id !== undefined).length, 'volume', 'volumes'],
      [files, 'file', 'files'],
      [of('network'), 'network', 'networks'],
      [of('config'), 'config', 'configs'],
      [of('secret'), 'secret', 'secrets'],
      [of('node'), 'node', 'nodes'],
    ]),
    facts: manifest === undefined ? [] : factsOf(manifest, found.summary?.readLive?.length ?? 0),
    exposes: exposedText(definitions),
    tables: [
      stacksTable(found),
      servicesTable(definitions),
      containersTable(definitions),
      volumesTable(contents),
      othersTable(definitions),
    ].filter(({ rows }) => rows.length > 0),
  };
}

/** What an unencrypted backup tells whoever has it. Passwords may stand in files that do not look like secrets. */
function exposedText(definitions: readonly ListedDefinition[]): string {
  const files = projectFilesText(definitions);
  const also = files === undefined ? '' : ` ${files} They may contain passwords.`;
  return `Anyone who can read this file can read the volumes and configs in it.${also}`;
}

/** @param live how many volumes were read while something may have written to them */
function factsOf({ cluster, engine, swarm, mode, parts, only, raft }: SwarmManifest, live: number) {
  return [
    ...fact('Cluster', cluster),
    ...fact(
      'Mode',
      MODES[mode] ?? mode,
      live === 0 ? {} : { second: `Not so for ${counted(live, 'volume')}` },
    ),
    ...fact('Parts', parts.map((part) => (part === 'raft' ? 'Raft state' : part)).join(', ')),
    ...fact('Only', only?.map(({ kind, name }) => `${kind} ${name}`).join(', ')),
    ...fact('Engine', `${engine.name}, ${engine.version}`, { second: `API ${engine.apiVersion}` }),
    ...(swarm === undefined
      ? fact('Swarm', 'The engine was in none')
      : fact('Swarm', swarm.id, {
          as: 'code',
          second: `${counted(swarm.nodes, 'node')}, ${counted(swarm.managers, 'manager')}`,
        })),
    ...fact(
      'Raft state',
      raft && `of ${raft.node}, ${raft.taken}`,
      raft?.autolock === true
        ? { second: 'Autolock is on: the unlock key is needed to read it' }
        : {},
    ),
  ];
}

function verdictOn(found: ArchiveFindings, files: number, error: ReadBackup['error']): Verdict {
  const { manifest, definitions, contents } = found;
  if (error !== undefined) {
    if (manifest === undefined) {
      return damaged(error, 'nothing.', 'Not a swarm backup, or damaged at the beginning');
    }
    const whole = contents.filter((content) => content.whole).length;
    const volumes = manifest.volumes.length;
    const read = ['what it says of itself', counted(definitions.length, 'definition')];
    if (volumes > 0) read.push(`${whole} of ${counted(volumes, 'volume')} whole`);
    return damaged(error, `${read.join(', ')}.`);
  }
  const sound = `every checksum matches, over ${counted(files, 'file')} of its volumes and every definition.`;
  const lacking = leftOf(found).filter(({ reason }) => reason === 'notKept');
  return lacking.length === 0
    ? { tone: 'good', title: 'Verified', text: `The archive is intact and ${sound}` }
    : {
        tone: 'warning',
        title: 'Incomplete',
        text: `${lacksText(lacking.map(nameOf))} Its content is intact: ${sound}`,
      };
}

type Left = SwarmManifest['left'][number];

/** What nobody chose to leave out comes first. */
const REASONS: readonly [reason: Left['reason'], title: string][] = [
  ['notKept', 'Could not be read'],
  ['notReached', 'Not reached'],
  ['notChosen', 'Left out by choice'],
];

/** What belongs to the cluster and is not in the archive. */
function leftOf({ manifest, summary }: ArchiveFindings): Left[] {
  const cutShort = (summary?.incomplete ?? []).map(({ folder, message }): Left => {
    const dump = manifest?.dumps?.find((one) => one.folder === folder);
    if (dump !== undefined) {
      return { kind: 'dump', name: `${dump.service}/${dump.name}`, reason: 'notKept', message };
    }
    const { name, node } = manifest?.volumes.find((one) => one.folder === folder) ?? {
      name: folder,
    };
    return { kind: 'volume', name, ...(node ? { node } : {}), reason: 'notKept', message };
  });
  return [...cutShort, ...(manifest?.left ?? [])];
}

function nameOf({ kind, name, node }: Pick<Left, 'kind' | 'name' | 'node'>): string {
  return `${kind} ${name}${node === undefined ? '' : ` on ${node}`}`;
}

function noticesOf(found: ArchiveFindings): Summary['notices'] {
  const left = leftOf(found);
  const groups: Summary['notices'][number]['groups'] = REASONS.map(([reason, title]) => ({
    title,
    lines: left
      .filter((one) => one.reason === reason)
      .map((one) => `${nameOf(one)}: ${one.message}`),
  })).filter(({ lines }) => lines.length > 0);
  // What was left out stands in a group of its own already.
  const notes = (found.manifest?.notes ?? []).filter((note) => !note.startsWith('Left out: '));
  const live = (found.summary?.readLive ?? []).map(({ folder, message }) => {
    const volume = found.manifest?.volumes.find((one) => one.folder === folder);
    return `${nameOf({ kind: 'volume', name: folder, ...volume })}: ${message}`;
  });
  if (live.length > 0) groups.push({ title: 'Read while containers were running', lines: live });
  if (notes.length > 0)
    groups.push(groups.length === 0 ? { lines: notes } : { title: 'Remarks', lines: notes });
  if (groups.length === 0) return [];
  const isWarning = left.some(({ reason }) => reason !== 'notChosen');
  const title = left.length === 0 ? 'Notes' : 'What is not in this backup';
  return [{ tone: isWarning ? 'warning' : 'other', title, groups }];
}

function stacksOf(definitions: readonly ListedDefinition[]): string[] {
  return [...new Set(definitions.flatMap(({ stack }) => stack ?? []))].sort();
}

function stacksTable({ definitions, stacks, manifest }: ArchiveFindings): SummaryTable {
  return {
    id: 'stacks',
    title: 'Stacks',
    noun: ['stack', 'stacks'],
    columns: [
      { title: 'Stack' },
      { title: 'Services', figures: 'count' },
      { title: 'Other objects', figures: 'count' },
      { title: 'As a Compose file' },
    ],
    rows: stacksOf(definitions).map((name): SummaryRow => {
      const own = definitions.filter(({ stack }) => stack === name);
      const containers = own.filter(({ kind }) => kind === 'container');
      const services =
        own.filter(({ kind }) => kind === 'service').length +
        new Set(containers.map((one) => one.container?.service ?? one.name)).size;
      const others = own.filter(({ kind }) => kind !== 'service' && kind !== 'container').length;
      const cells = [name, services, others];
      if (!stacks.includes(name)) return { cells: [...cells, noCompose(name, manifest)] };
      const title = `Open stack ${name} as Compose`;
      return { cells: [...cells, 'Yes'], actions: [{ does: 'compose', on: name, title }] };
    }),
  };
}

/** Why a stack is not there as a Compose file, as the backup itself says it. */
function noCompose(stack: string, manifest: SwarmManifest | undefined): string {
  return (
    manifest?.notes.find((note) => note.startsWith(`Stack ${stack} has no Compose file`)) ??
    'There is none in this backup. Its definitions are complete.'
  );
}

function servicesTable(definitions: readonly ListedDefinition[]): SummaryTable {
  return {
    id: 'services',
    title: 'Services',
    noun: ['service', 'services'],
    columns: [{ title: 'Service' }, { title: 'Image' }, { title: 'Runs' }, { title: 'Uses' }],
    rows: definitions.flatMap(({ id, name, stack, service }) => {
      if (service === undefined) return [];
      const uses = usesOf(service);
      const cells: SummaryCell[] = [
        { text: name, ...(stack !== undefined && { lines: [`stack ${stack}`] }) },
        { text: service.image, code: true },
        { text: runsText(service), value: service.replicas ?? -1 },
        { text: '', value: uses.length, lines: uses },
      ];
      return [{ cells, actions: definitionActions(id, name) }];
    }),
  };
}

function containersTable(definitions: readonly ListedDefinition[]): SummaryTable {
  return {
    id: 'containers',
    title: 'Containers',
    noun: ['container', 'containers'],
    columns: [{ title: 'Container' }, { title: 'Image' }, { title: 'State' }, { title: 'Uses' }],
    rows: definitions.flatMap(({ id, name, stack, node, container }) => {
      if (container === undefined) return [];
      const { image, running, mounts, ports, networks } = container;
      const uses = usesOf({ mounts, ports, networks, secrets: [], configs: [] });
      const where = [
        ...(stack === undefined ? [] : [`stack ${stack}`]),
        ...(node === undefined ? [] : [`on ${node}`]),
      ];
      const cells: SummaryCell[] = [
        { text: name, lines: where },
        { text: image, code: true },
        running ? 'running' : 'stopped',
        { text: '', value: uses.length, lines: uses },
      ];
      return [{ cells, actions: definitionActions(id, name) }];
    }),
  };
}

/** How a service runs: `3 replicas`, `on every node`. */
function runsText({ mode, replicas = 1 }: ServiceFacts): string {
  switch (mode) {
    case 'global':
      return 'on every node';
    case 'globalJob':
      return 'job, once on every node';
    case 'replicatedJob':
      return `job, ${counted(replicas, 'time')}`;
    case 'replicated':
      return counted(replicas, 'replica');
  }
}

function usesOf({
  mounts,
  ports,
  networks,
  secrets,
  configs,
}: Omit<ServiceFacts, 'image' | 'mode' | 'replicas'>): string[] {
  const named = (what: string, names: readonly string[]) =>
    names.length === 0 ? [] : [`${what}: ${names.join(', ')}`];
  return [
    ...mounts,
    ...ports.map((port) => `port ${port}`),
    ...named('networks', networks),
    ...named('secrets', secrets),
    ...named('configs', configs),
  ];
}

function definitionActions(id: string, name: string): SummaryAction[] {
  return [
    { does: 'json', on: id, title: `Open ${name} as JSON` },
    { does: 'compare', on: id, title: `Compare ${name} with live` },
  ];
}

function volumesTable(contents: readonly ArchiveContent[]): SummaryTable {
  return {
    id: 'volumes',
    title: 'Volumes',
    noun: ['volume', 'volumes'],
    columns: [
      { title: 'Volume' },
      { title: 'Files', figures: 'count' },
      { title: 'Size', figures: 'bytes' },
    ],
    rows: contents.map((content): SummaryRow => {
      const { id, name, files, fileBytes, whole } = content;
      const text = contentTitle(content);
      const cell = {
        text,
        lines: volumeLines(content),
        ...(whole ? {} : { tone: 'bad' as const }),
      };
      const cells = [cell, files, fileBytes];
      if (id === undefined) return { cells };
      const on = `${pathName(Buffer.from(id))}/`;
      const title = `Find the files of ${name}`;
      return { cells, actions: [{ does: 'show', on, title }, ...definitionActions(id, name)] };
    }),
    adds: true,
  };
}

/** Where a volume lies, who uses it, and whether that is all of it. */
function volumeLines(content: ArchiveContent): string[] {
  const { node, services, stopped = [], whole, special, links } = content;
  return [
    ...(node === '' ? [] : [`on ${node}`]),
    ...(services.length > 0 ? [`used by ${services.join(', ')}`] : []),
    ...(stopped.length > 0 ? [`scaled to zero: ${stopped.join(', ')}`] : []),
    ...(links > 0 ? [counted(links, 'link')] : []),
    ...(special > 0 ? [counted(special, 'special file')] : []),
    ...(whole ? [] : ['incomplete: the archive ends here or is damaged']),
  ];
}

function othersTable(definitions: readonly ListedDefinition[]): SummaryTable {
  return {
    id: 'others',
    title: 'Other definitions',
    noun: ['definition', 'definitions'],
    columns: [{ title: 'Name' }, { title: 'Kind' }, { title: 'Details' }],
    rows: definitions
      .filter(({ kind }) => !['service', 'container', 'volume'].includes(kind))
      .map(({ id, kind, name, stack, node, detail = '' }) => {
        const lines = [
          ...(stack === undefined ? [] : [`stack ${stack}`]),
          ...(node === undefined || node === name ? [] : [`on ${node}`]),
        ];
        return {
          cells: [{ text: name, lines }, kind, detail],
          actions: definitionActions(id, name),
        };
      }),
    by: 1,
  };
}
