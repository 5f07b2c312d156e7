import { posix } from 'node:path';
import { rawToText, textToShown } from '../../../core/util/fileName';
import { textValue } from '../../../core/contents/storedValue';
import { maskBytes } from '../../../core/masking/mask';
import type {
  CoverageRule,
  ObjectVisitor,
  RawRecord,
  WalkedObject,
  WalkSummary,
  GzipPiece,
  WalkAlong,
} from '../../../core/ports';
import { MASK } from '../../../core/util/redact';
import { serverRules } from '../../../databases/backup/serverTables';
import { TarFileReporter } from '../../../archives/tar/fileWalker';
import { patternFor } from '../../shared/pathPatterns';
import { pathsIn } from '../archive/savedPaths';
import { SwarmChecker } from '../archive/checker';
import { folderCoverageOf } from '../objects/folders/coverage';
import { isSingleFile } from '../objects/folders/folder';
import { walkedDataOf } from './walkedData';
import { SwarmState } from '../restore/undo/swarmState';
import type { ArchiveReader } from '../archive/archiveReader';
import { type Json, omitKeys, textAt, toJson } from '../../shared/jsonValues';
import {
  type ContentSummary,
  type Definition,
  definitionId,
  isPlainContent,
  MANIFEST_MEMBER,
  PER_NODE_KINDS,
  RAFT_FOLDER,
  serversWithContents,
  sharesOf,
  SUMMARY_MEMBER,
  type SwarmManifest,
  type SwarmSummary,
} from '../archive/layout';
import { type NameMap, portable, portableText, readableText } from '../objects/portable';

export class WalkableSwarmChecker extends SwarmChecker {
  readonly walkAlong: WalkAlong = (visitor, step) => {
    const walker = new SwarmWalker(visitor, this.reader);
    this.stayInStep();
    this.walker = {
      definition: (definition) => step(() => walker.definition(definition)),
      contentBegin: (folder) => step(() => walker.contentBegin(folder)),
      entry: (entry) => step(() => walker.files?.begin(entry)),
      fileBytes: (bytes, at, piece) => step(() => walker.fileBytes(bytes, at, piece)),
      entryEnd: () => step(() => walker.files?.end()),
      contentEnd: (summary) => step(() => walker.contentEnd(summary)),
    };
    return () => walker.finish();
  };
}

/** Walks a swarm backup: its definitions in portable form, the files of its volumes and folders, and its dumps. */
class SwarmWalker {
  readonly #definitions: Definition[] = [];
  readonly #reader: ArchiveReader;
  /** Set while the current content is a volume or a folder. */
  files: TarFileReporter | undefined;
  /** Set while it is a dump. */
  #dumpPath: string | undefined;

  /** @param reader the checker's, which passes its parts on */
  constructor(
    private readonly visitor: ObjectVisitor,
    reader: ArchiveReader,
  ) {
    this.#reader = reader;
  }

  definition(definition: Definition): void {
    this.#definitions.push(definition);
  }

  contentBegin(folder: string): void {
    const path = this.#pathOf(folder);
    if (isPlainContent(folder)) this.#dumpPath = path;
    else if (path !== undefined) this.files = new TarFileReporter(this.visitor, `${path}/`);
  }

  fileBytes(bytes: Buffer, at: number | undefined, piece?: GzipPiece): void {
    (this.#dumpPath === undefined ? this.files : this.visitor)?.fileBytes(bytes, at, piece);
  }

  contentEnd({ bytes: size, sha256 }: ContentSummary): void {
    const checksum = Buffer.from(sha256, 'hex').toString('base64');
    if (this.#dumpPath !== undefined)
      this.visitor.file({ path: this.#dumpPath, kind: 'file', size, checksum });
    this.files?.finish();
    this.files = this.#dumpPath = undefined;
  }

  /** The definitions come last, because they refer to each other by name. */
  finish(): WalkSummary {
    const { manifest, summary, head } = this.#reader;
    const state = new SwarmState(this.#definitions, manifest);
    for (const definition of state.definitions) {
      const secret = head.secrets.get(definition.id);
      // A mounted folder consists of its files.
      if (definition.kind !== 'folder')
        this.visitor.object(definitionObject(definition, state.names, secret));
      this.visitor.raw?.(definitionRecord(definition, secret));
    }
    const { raw } = this.visitor;
    if (raw !== undefined) for (const record of this.#otherRecords()) raw(record);
    if (manifest === undefined) return { model: state };
    const coverage = coverageOf(manifest, summary, this.#definitions);
    const data =
      summary?.incremental && walkedDataOf(manifest, summary.incremental, this.#definitions);
    return { coverage, data, model: state };
  }

  /** The Compose files of stacks are left out, because they are generated from the definitions. */
  *#otherRecords(): Generator<RawRecord> {
    const { manifest, summary } = this.#reader;
    if (manifest !== undefined) yield jsonRecord(MANIFEST_MEMBER, manifest);
    if (summary !== undefined) yield jsonRecord(SUMMARY_MEMBER, summary);
    const images = (manifest?.images ?? []).map(({ name }) => `image/${name}`);
    for (const path of manifest?.raft ? [...images, RAFT_FOLDER] : images)
      yield { path, value: Buffer.alloc(0), isUndecoded: true };
  }

  #pathOf(folder: string): string | undefined {
    const { volumes = [], folders = [], dumps = [] } = this.#reader.manifest ?? {};
    const id = [...volumes, ...folders, ...dumps].find((content) => content.folder === folder)?.id;
    // The Raft state is encrypted, and has nothing to browse.
    if (id === undefined) return undefined;
    const isFile = this.#definitions.some((one) => one.id === id && isSingleFile(one));
    return textToShown(isFile ? posix.dirname(id) : id);
  }
}

/** @param secret the value of a secret, if the backup has it */
function definitionObject(definition: Definition, names: NameMap, secret?: Buffer): WalkedObject {
  const named = { path: textToShown(definition.id), kind: definition.kind };
  const form = portable(definition, names);
  const data = configData(definition);
  if (data !== undefined) {
    const settings = Object.entries(omitKeys(form.body, 'Data', 'Name'));
    const attributes = Object.fromEntries(settings.map(([name, one]) => [name, oneLine(one)]));
    return { ...named, ...textValue(data), isVerbatim: true, attributes };
  }
  const described = portableText(form);
  const text = `${secret === undefined ? described : withValue(described, textOrBase64(secret))}\n`;
  const shown = secret === undefined ? text : `${withValue(described, MASK)}\n`;
  const base = definition.kind === 'secret' ? Buffer.from(`${described}\n`) : undefined;
  return { ...named, ...textValue(text, shown), base };
}

function definitionRecord(definition: Definition, secret: Buffer | undefined): RawRecord {
  const { path, value } = jsonRecord(textToShown(definition.id), definition.value);
  // The object shows binary data in Base64.
  const data = secret ?? Buffer.from(textAt(definition.value, 'Spec', 'Data') ?? '', 'base64');
  return { path, value: Buffer.concat([value, data]), masked: secret && maskBytes(value) };
}

function jsonRecord(path: string, value: object): RawRecord {
  return { path, value: Buffer.from(`${toJson(value)}\n`) };
}

function oneLine(value: Json): string {
  return toJson(value).replace(/\n\s*/g, ' ');
}

/** A backup can be limited to some objects, or lack volumes, dumps and whole nodes. */
function coverageOf(
  manifest: SwarmManifest,
  summary: SwarmSummary | undefined,
  definitions: readonly Definition[],
): CoverageRule[] {
  const { only, parts, volumes, dumps = [], left } = manifest;
  const folderOf = (id: string) => `${textToShown(id)}/`;
  const incomplete = new Set(summary?.incomplete?.map(({ folder }) => folder));
  const complete = volumes
    .filter(({ folder }) => !incomplete.has(folder))
    .map(({ id }) => folderOf(id));
  const lacking = [
    ...volumes.filter(({ folder }) => incomplete.has(folder)).map(({ id }) => folderOf(id)),
    ...left
      .filter(({ kind }) => kind === 'volume')
      .map(({ name, node }) => folderOf(definitionId('volume', name, node))),
    ...sharesOf({ volumes }).flatMap(({ otherIds }) => otherIds.map(folderOf)),
  ];
  // A volume's own definition has three parts, and its files have more.
  const files = (prefix: string, isCovered: boolean) => ({ prefix, depth: 4, isCovered });
  const lost = [
    ...dumps.filter(({ folder }) => incomplete.has(folder)).map(({ id }) => id),
    ...left.flatMap(({ kind, name }) =>
      kind === 'node' ? [...PER_NODE_KINDS].map((one) => `${one}/${name}/`) : [],
    ),
  ];
  const shares = sharesOf(manifest).map(({ id, otherIds }) => {
    const isFile = definitions.some((place) => place.id === id && isSingleFile(place));
    const rootOf = (place: string) => (isFile ? textToShown(place) : folderOf(place));
    return { prefix: rootOf(id), depth: 0, isCovered: true, sharedAs: otherIds.map(rootOf) };
  });
  return [
    ...savedFileRules(manifest),
    ...serverRules(serversWithContents(manifest, summary), manifest.countedTables),
    ...volumes.flatMap(({ id, excluded: patterns }) =>
      patterns ? { prefix: folderOf(id), depth: 0, patterns, isCovered: false } : [],
    ),
    ...complete.map((folder) => files(folder, true)),
    ...lacking.map((folder) => files(folder, false)),
    ...lost.map((id) => ({ prefix: textToShown(id), depth: 0, isCovered: false })),
    ...folderCoverageOf(manifest, summary, definitions),
    { prefix: 'dump/', depth: 0, isCovered: only === undefined && parts.includes('dumps') },
    files('volume/', only === undefined && parts.includes('volumes')),
    { prefix: '', depth: 0, isCovered: only === undefined && parts.includes('definitions') },
    // Last, because an earlier release that reads the index takes them for ordinary rules.
    ...shares,
  ];
}

/** A safety backup of single files says nothing about the other files of their volumes and folders. */
function savedFileRules({ files, volumes, folders = [] }: SwarmManifest): CoverageRule[] {
  return [...volumes, ...folders].flatMap(({ id }) => {
    const paths = pathsIn(id, files)?.filter((path) => path !== '' && !path.endsWith('/'));
    if (paths === undefined) return [];
    const patterns = paths.map((path) => patternFor(`/${rawToText(path)}`));
    const place = { prefix: `${textToShown(id)}/`, depth: 0 };
    return [
      { ...place, patterns, isCovered: true },
      { ...place, isCovered: false },
    ];
  });
}

/** Adds a secret's value to its description. */
function withValue(described: string, value: string): string {
  return toJson({ ...(JSON.parse(described) as object), Value: value });
}

/** Returns a value as text, or as base64 if it is binary. */
function textOrBase64(value: Buffer): string {
  const base64 = value.toString('base64');
  return readableText(base64) ?? base64;
}

/** Returns a config's data as text, which is more useful to read than its definition. */
function configData({ kind, value }: Definition): string | undefined {
  const data = kind === 'config' ? textAt(value, 'Spec', 'Data') : undefined;
  return data === undefined ? undefined : readableText(data);
}
