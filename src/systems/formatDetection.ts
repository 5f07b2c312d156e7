import { notListableError, openContentsReader, openLister } from '../core/contents/openReader';
import type {
  Contents,
  ContentsReader,
  FileKind,
  Lister,
  ListerOptions,
  Listing,
  SnapshotChecker,
  SnapshotFormat,
  SnapshotReport,
} from '../core/ports';
import {
  detectFileKind,
  DETECT_HEAD_BYTES,
  formatById,
  recognizingFormatId,
  detectFormatId,
} from './formats';

/** Enough for the first headers of a tar, their extensions, and the start of the first member. */
const HEAD_BYTES = 8192;

/**
 * Returns a format that detects the real one from the first bytes, for files that are encrypted or have no manifest. If
 * detection fails, the checker of `assumed` reports what is wrong.
 */
export function autoDetectingFormat(assumed: SnapshotFormat): SnapshotFormat {
  return {
    ...assumed,
    byBytes: true,
    checker: () => new DetectingChecker(assumed, (format) => format.checker()),
    reader: (tempFile, plain, files) =>
      Promise.resolve(
        new DetectingReader(assumed, (format) =>
          openContentsReader(format, tempFile, plain, files),
        ),
      ),
    lister: (options) =>
      Promise.resolve(new DetectingLister(assumed, (format) => listerOrChecker(format, options))),
  };
}

class DetectingChecker<C extends SnapshotChecker> implements SnapshotChecker {
  private head: Uint8Array[] = [];
  private headBytes = 0;
  /** The checker of the detected format, once enough bytes have arrived. */
  chosen: C | undefined;
  /** The detected kind of file. Only `FileKindChecker` sets it. */
  kind: FileKind = { id: 'unknown', title: 'file of an unknown kind' };
  private isDestroyed = false;

  constructor(
    protected readonly assumed: SnapshotFormat,
    protected readonly open: (format: SnapshotFormat, kind: FileKind) => C | Promise<C>,
  ) {}

  async push(chunk: Uint8Array): Promise<void> {
    if (this.chosen !== undefined) return this.chosen.push(chunk);
    this.head.push(chunk);
    this.headBytes += chunk.length;
    if (this.headBytes >= HEAD_BYTES) await this.chooseChecker();
  }

  async finish(): Promise<SnapshotReport> {
    return (this.chosen ?? (await this.chooseChecker())).finish();
  }

  partial(): SnapshotReport | Promise<SnapshotReport> {
    return (this.chosen ?? this.assumed.checker()).partial();
  }

  destroy(): void {
    this.isDestroyed = true;
    this.chosen?.destroy();
  }

  /** Returns the ID of the detected format, or undefined to use the assumed one. */
  protected formatOf(head: Buffer): string | undefined {
    return detectFormatId(head, this.assumed.id);
  }

  private async chooseChecker(): Promise<C> {
    const head = Buffer.concat(this.head);
    const known = this.formatOf(head);
    const format = known === undefined ? this.assumed : await formatById(known);
    const checker = await this.open(format, this.kind);
    this.chosen = checker;
    if (this.isDestroyed) checker.destroy();
    this.head = [];
    if (head.length > 0) await checker.push(head);
    return checker;
  }
}

class DetectingReader extends DetectingChecker<ContentsReader> implements ContentsReader {
  contents(): Contents {
    if (this.chosen === undefined) throw new Error('Nothing was read.');
    return this.chosen.contents();
  }
}

class DetectingLister extends DetectingChecker<Lister> implements Lister {
  listing(): Listing {
    if (this.chosen === undefined) throw new Error('Nothing was read.');
    return this.chosen.listing();
  }
}

/** A listing with a limit is made on the way, so a file that can't be listed must still be verified. */
function listerOrChecker(format: SnapshotFormat, options: ListerOptions): Lister | Promise<Lister> {
  if (format.lister !== undefined || options.limit === undefined)
    return openLister(format, options);
  const listing = () => {
    throw notListableError(format);
  };
  return Object.assign(format.checker(), { listing });
}

/** Kinds that do not identify a system. The assumed format has the best messages for them. */
const GENERIC_KINDS: readonly string[] = ['openpgp', 'gzip', 'tar', 'unknown'];

/** Reads a file in the format that its first bytes indicate, and records its kind. */
export class FileKindChecker<C extends SnapshotChecker> extends DetectingChecker<C> {
  /** @param name the file name */
  constructor(
    assumed: SnapshotFormat,
    private readonly name: string,
    open: (format: SnapshotFormat, kind: FileKind) => C | Promise<C>,
  ) {
    super(assumed, open);
  }

  /** Returns the checker that read the file, or one of the assumed format if reading never started. */
  async reader(): Promise<C> {
    return this.chosen ?? this.open(this.assumed, this.kind);
  }

  protected override formatOf(head: Buffer): string | undefined {
    const start = head.subarray(0, DETECT_HEAD_BYTES);
    this.kind = detectFileKind(start, this.name);
    if (GENERIC_KINDS.includes(this.kind.id)) return undefined;
    return super.formatOf(head) ?? recognizingFormatId(start, this.name);
  }
}
