import type { Readable } from 'node:stream';
import { coreErrors } from '../../../core/errors';
import type { RestoreChoices } from '../../../core/model/model';
import { selectorsOf } from '../../../core/operations/undo/selection';
import type { ObjectVisitor, ObjectWalker, WalkedObject } from '../../../core/ports';

/** Limited, because all selected objects are kept in memory. */
const MAX_SELECTION_BYTES = 64 * 1024 * 1024;

/** The objects of a snapshot that were selected for a restore. */
export class Selection {
  readonly #paths: ReadonlySet<string>;
  readonly #isExact: boolean;
  #bytes = 0;

  constructor({ only = [], isExact = false }: RestoreChoices) {
    this.#paths = new Set(only.map(({ kind, name }) => `${kind}/${name}`));
    this.#isExact = isExact;
  }

  has(path: string): boolean {
    const selectors = this.#isExact ? [path] : selectorsOf(path);
    return selectors.some((selector) => this.#paths.has(selector));
  }

  /** Counts an object that is kept in memory. @throws `core.unsupported` */
  addBytes(size: number): void {
    this.#bytes += size;
    if (this.#bytes <= MAX_SELECTION_BYTES) return;
    throw coreErrors.unsupported({
      message: 'The selection is too large to restore object by object.',
      next: 'Select fewer objects, or restore the whole backup.',
    });
  }
}

/** Reads a snapshot that has no files to its end, and destroys the stream. */
export async function walkObjects(
  snapshot: Readable,
  createWalker: (visitor: ObjectVisitor) => ObjectWalker,
  object: (object: WalkedObject) => void,
): Promise<void> {
  const walker = createWalker({ object, file: () => undefined, fileBytes: () => undefined });
  try {
    for await (const chunk of snapshot as AsyncIterable<Buffer>) await walker.push(chunk);
    await walker.finish();
  } finally {
    walker.destroy?.();
    snapshot.destroy();
  }
}
