import type { Readable } from 'node:stream';
import * as z from 'zod';
import { childName, EMPTY_NAME, latin1ToRaw, type RawName } from '../../../../core/util/fileName';
import { messageOf, throwIfCancelled } from '../../../../core/errors';
import type { RunContext } from '../../../../core/ports';
import { parseJson } from '../../../../core/util/parseJson';
import type { DockerEngine } from '../../engine/engine';
import { swarmErrors } from '../../errors';
import type { HelperContainers, HelperMount } from '../../helperContainers/helperContainers';
import { withProgramOutput } from '../../helperContainers/machineProgram';
import listAttributes from './listAttributes.py';

const ROOT = '/places';
const PURPOSE = 'list the ACLs of files';
const STALL_MS = 60_000;
/** Of the paths and the distinct values that are kept in memory. */
const MAX_CHARACTERS = 256 << 20;
const MAX_LINE_LENGTH = 16 << 20;
/** With more, the whole place is listed, because they become arguments. */
const MAX_PATHS = 100;

/** `null` is the last line, and an empty list only shows progress. */
const lineSchema = z.union([
  z.null(),
  z.tuple([]),
  z.tuple([z.string(), z.record(z.string(), z.string())]),
]);

/** By the paths in a place. The root's path is empty. */
export type PlaceAttributes = Map<RawName, ReadonlyMap<string, Buffer>>;

interface ListedPlace {
  id: string;
  mount: HelperMount;
  /** Default: all. */
  paths: readonly RawName[] | undefined;
}

/**
 * Reads the attributes that the engine leaves out of a tar, by the IDs of the places that have any. The machine's own Python
 * lists them, so no image is needed. Nothing is found on a machine without it.
 *
 * @throws `swarm.attributesUnread` if it fails after it has found some
 */
export async function readAttributes(
  engine: DockerEngine,
  helpers: HelperContainers,
  places: readonly ListedPlace[],
  { signal, log }: RunContext,
): Promise<Map<string, PlaceAttributes>> {
  const found = new FoundAttributes(places);
  const stalled = new AbortController();
  const stall = setTimeout(() => stalled.abort(new Error('it made no progress')), STALL_MS);
  const request = { purpose: PURPOSE, signal: AbortSignal.any([signal, stalled.signal]) };
  try {
    await withProgramOutput(engine, helpers, programFor(places), request, async (input) => {
      for await (const text of linesOf(input)) {
        stall.refresh();
        const line = parseJson(text, lineSchema);
        if (line === null) return;
        if (line === undefined) break;
        if (line.length === 2) found.add(latin1ToRaw(line[0]), line[1]);
      }
      throw new Error('its list is incomplete');
    });
  } catch (error) {
    throwIfCancelled(signal);
    const message = `The ACLs of files on ${engine.where} could not be listed: ${messageOf(error)}`;
    if (found.byPlace.size > 0) throw swarmErrors.attributesUnread({ message, cause: error });
    log.info(message);
  } finally {
    clearTimeout(stall);
  }
  return found.byPlace;
}

async function* linesOf(input: Readable): AsyncGenerator<string> {
  let rest = '';
  for await (const chunk of input as AsyncIterable<Buffer>) {
    const lines = (rest + chunk.toString('latin1')).split('\n');
    rest = lines.pop() ?? '';
    yield* lines;
    if (rest.length > MAX_LINE_LENGTH) return;
  }
}

function programFor(places: readonly ListedPlace[]) {
  const starts = places.flatMap(({ paths }, index) =>
    paths === undefined || paths.length > MAX_PATHS
      ? `${ROOT}/${index}`
      : paths.map((path) => `${ROOT}/${index}/${path}`),
  );
  const args = starts.map((start) =>
    JSON.stringify(start).replace(
      /[\x80-\xff]/g,
      (byte) => `\\u00${byte.charCodeAt(0).toString(16)}`,
    ),
  );
  return {
    command: ['/usr/bin/python3', '-I', '-S', '-c', listAttributes, ...args],
    mounts: places.map(({ mount }, index) => ({ ...mount, target: `${ROOT}/${index}` })),
    readsAllFiles: true,
  };
}

class FoundAttributes {
  readonly byPlace = new Map<string, PlaceAttributes>();
  /** Most files of a place have the same ACL. */
  readonly #distinct = new Map<string, ReadonlyMap<string, Buffer>>();
  #characters = 0;

  constructor(private readonly places: readonly ListedPlace[]) {}

  add(path: RawName, values: Record<string, string>): void {
    const [index, ...names] = path.slice(ROOT.length + 1).split('/');
    const id = this.places[Number(index)]?.id;
    if (id === undefined) return;
    const key = JSON.stringify(values);
    const known = this.#distinct.get(key);
    this.#characters += path.length + (known ? 0 : key.length);
    if (this.#characters > MAX_CHARACTERS) throw new Error('too many files have them');
    const attributes =
      known ??
      new Map(Object.entries(values).map(([name, text]) => [name, Buffer.from(text, 'latin1')]));
    this.#distinct.set(key, attributes);
    const ofPlace = this.byPlace.get(id) ?? new Map<RawName, typeof attributes>();
    this.byPlace.set(
      id,
      ofPlace.set(names.filter(Boolean).reduce(childName, EMPTY_NAME), attributes),
    );
  }
}
