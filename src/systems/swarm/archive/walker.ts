import { createHash } from 'node:crypto';
import { pathName } from '../../../core/contents/pathName';
import { describeValue, textValue } from '../../../core/contents/storedValue';
import type {
  CoverageRule,
  FileVisitor,
  ObjectVisitor,
  ObjectWalker,
  WalkedObject,
  WalkSummary,
} from '../../../core/ports';
import { MASK, maskSharePasswords } from '../../../core/util/redact';
import { TarFileWalker } from '../../shared/tar/fileWalker';
import { SwarmState } from '../undo/swarmState';
import { ArchiveReader } from './archiveReader';
import { textAt, toJson } from './jsonValues';
import { definitionId, isPlainContent } from './layout';
import type { Definition, SwarmManifest, SwarmSummary } from './layout';
import { portable, portableText, readableText } from './portable';
import type { NameMap } from './portable';

/** Matches `NAME=value` in a definition's JSON if the name suggests a secret. */
const SECRET_VARIABLE =
  /"([^"=\s]*(?:pass|secret|token|key|credential)[^"=\s]*)=(?:[^"\\]|\\.)+"/gi;

type ContentWalker = Pick<TarFileWalker, 'push' | 'finish'>;

/** Walks a swarm backup: its definitions in portable form, the files of its volumes, and its dumps. */
export class SwarmWalker implements ObjectWalker {
  readonly #definitions: Definition[] = [];
  readonly #reader = new ArchiveReader(
    {
      definition: (definition) => void this.#definitions.push(definition),
      contentBegin: (folder) => {
        this.#content = this.#contentWalker(folder);
      },
      content: (slice) => this.#content?.push(slice, this.#positionOf(slice)),
      contentEnd: () => this.#content?.finish(),
    },
    'believed',
  );
  #content: ContentWalker | undefined;
  /** The current chunk, and its position in the archive. */
  #chunk: Buffer = Buffer.alloc(0);
  #chunkAt = 0;

  constructor(private readonly visitor: ObjectVisitor) {}

  push(chunk: Buffer): void {
    this.#chunkAt += this.#chunk.length;
    this.#chunk = chunk;
    this.#reader.push(chunk);
  }

  /** The definitions come last, because they refer to each other by name. */
  finish(): WalkSummary {
    const { manifest, summary, head } = this.#reader;
    const state = new SwarmState(this.#definitions, manifest);
    for (const definition of state.definitions) {
      const value = head.secrets.get(definition.id);
      this.visitor.object(definitionObject(definition, state.names, value));
    }
    return { coverage: manifest && coverageOf(manifest, summary), model: state };
  }

  #contentWalker(folder: string): ContentWalker | undefined {
    const { volumes = [], dumps = [] } = this.#reader.manifest ?? {};
    const id = [...volumes, ...dumps].find((content) => content.folder === folder)?.id;
    // The Raft state is encrypted, and has nothing to browse.
    if (id === undefined) return undefined;
    const path = pathName(Buffer.from(id));
    return isPlainContent(folder)
      ? dumpWalker(this.visitor, path)
      : new TarFileWalker(this.visitor, `The tar of ${folder}`, `${path}/`);
  }

  /** Returns undefined for the zeros of a hole, which do not come from the chunk. */
  #positionOf(slice: Buffer): number | undefined {
    const chunk = this.#chunk;
    if (slice.buffer !== chunk.buffer) return undefined;
    return this.#chunkAt + slice.byteOffset - chunk.byteOffset;
  }
}

/** A dump is a single file. */
function dumpWalker(visitor: FileVisitor, path: string): ContentWalker {
  const hash = createHash('sha256');
  let size = 0;
  return {
    push(bytes, at) {
      hash.update(bytes);
      size += bytes.length;
      visitor.fileBytes(bytes, at);
    },
    finish: () => visitor.file({ path, kind: 'file', size, fingerprint: hash.digest('base64') }),
  };
}

/** @param secret the value of a secret, if the backup has it */
function definitionObject(definition: Definition, names: NameMap, secret?: Buffer): WalkedObject {
  const described = portableText(portable(definition, names));
  const text = `${secret === undefined ? described : withValue(described, textOrBase64(secret))}\n`;
  const shown = secret === undefined ? text : `${withValue(described, MASK)}\n`;
  const masked = maskSharePasswords(shown.replace(SECRET_VARIABLE, `"$1=${MASK}"`));
  const named = { path: pathName(Buffer.from(definition.id)), kind: definition.kind };
  const object = { ...named, ...textValue(text, masked) };
  const data = configData(definition);
  if (data === undefined) return object;
  return { ...named, value: Buffer.from(data), fingerprint: describeValue(object).fingerprint };
}

/** A backup can be limited to some objects, or lack volumes. */
function coverageOf(
  { only, parts, volumes, left }: SwarmManifest,
  summary: SwarmSummary | undefined,
): CoverageRule[] {
  const folderOf = (id: string) => `${pathName(Buffer.from(id))}/`;
  const incomplete = new Set(summary?.incomplete?.map(({ folder }) => folder));
  const complete = volumes
    .filter(({ folder }) => !incomplete.has(folder))
    .map(({ id }) => folderOf(id));
  const lacking = [
    ...volumes.filter(({ folder }) => incomplete.has(folder)).map(({ id }) => folderOf(id)),
    ...left
      .filter(({ kind }) => kind === 'volume')
      .map(({ name, node }) => folderOf(definitionId('volume', name, node))),
  ];
  // A volume's own definition has three parts, and its files have more.
  const files = (prefix: string, isCovered: boolean) => ({ prefix, depth: 4, isCovered });
  return [
    { prefix: 'dump/', depth: 0, isCovered: parts.includes('dumps') },
    ...complete.map((folder) => files(folder, true)),
    ...lacking.map((folder) => files(folder, false)),
    files('volume/', only === undefined && parts.includes('volumes')),
    { prefix: '', depth: 0, isCovered: only === undefined && parts.includes('definitions') },
  ];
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
