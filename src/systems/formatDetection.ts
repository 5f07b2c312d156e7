import { openWalker } from '../core/contents/checkedWalk';
import { hasCode, rewordError, toErrorInfo } from '../core/errors';
import { isOtherFileCode } from '../core/backups/otherFiles';
import type {
  FileKind,
  ObjectWalker,
  SnapshotChecker,
  SnapshotFormat,
  SnapshotReport,
  WalkSummary,
} from '../core/ports';
import {
  detectFileKind,
  DETECT_HEAD_BYTES,
  formatById,
  otherFileError,
  recognizingFormatId,
  detectFormatId,
} from './formats';
import { isUnpackedSnapshot, unpackedSnapshotError } from './shared/raft/unpacked';

/** Enough for the first headers of a tar, their extensions, and the start of the first member. */
const HEAD_BYTES = 8192;

/**
 * Returns a format that detects the real one from the first bytes, for files that are encrypted or have no manifest. If
 * detection fails, the checker of `assumed` reports what is wrong.
 */
export function autoDetectingFormat(assumed: SnapshotFormat): SnapshotFormat {
  return {
    id: assumed.id,
    title: assumed.title,
    byBytes: true,
    checker: () => new DetectingChecker(assumed, (format) => format.checker()),
    walker: (visitor, settings) =>
      new DetectingWalker(assumed, (format) => openWalker(format, visitor, settings)),
  };
}

/** Holds back the first bytes, until they show whose reader gets them. */
class DetectingReader<Reader extends SnapshotChecker | ObjectWalker> {
  private head: Uint8Array[] = [];
  private headBytes = 0;
  /** The reader of the detected format, once enough bytes have arrived. */
  chosen: Reader | undefined;
  /** The first bytes, once the reader is chosen. */
  protected start: Buffer = Buffer.alloc(0);
  private isDestroyed = false;

  /** @param format the assumed one, until another is detected */
  constructor(
    public format: SnapshotFormat,
    protected readonly open: (format: SnapshotFormat) => Reader,
  ) {}

  async push(chunk: Uint8Array): Promise<void> {
    if (this.chosen !== undefined) {
      await this.chosen.push(Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length));
      return;
    }
    this.head.push(chunk);
    this.headBytes += chunk.length;
    if (this.headBytes >= HEAD_BYTES) await this.choose();
  }

  destroy(): void {
    this.isDestroyed = true;
    this.chosen?.destroy?.();
  }

  /** Returns the ID of the detected format, or undefined to use the assumed one. */
  protected formatOf(head: Buffer): string | undefined {
    return detectFormatId(head, this.format.id);
  }

  protected async choose(): Promise<Reader> {
    const head = Buffer.concat(this.head);
    this.start = Buffer.from(head.subarray(0, DETECT_HEAD_BYTES));
    const known = this.formatOf(head);
    if (known !== undefined) this.format = await formatById(known);
    const reader = (this.chosen = this.open(this.format));
    if (this.isDestroyed) reader.destroy?.();
    this.head = [];
    if (head.length > 0) await reader.push(head);
    return reader;
  }
}

class DetectingChecker extends DetectingReader<SnapshotChecker> implements SnapshotChecker {
  /** The file name, if it is known. */
  protected name = '';

  override push(chunk: Uint8Array): Promise<void> {
    return super.push(chunk).catch((error: unknown) => this.rethrow(error));
  }

  async finish(): Promise<SnapshotReport> {
    try {
      return await (this.chosen ?? (await this.choose())).finish();
    } catch (error) {
      return this.rethrow(error);
    }
  }

  /** A checker takes whatever it can't read for damage. If the file is something else, this says what it is. */
  private rethrow(error: unknown): never {
    if (!hasCode(error, /^snapshot\./)) throw error;
    const other = isUnpackedSnapshot(this.start)
      ? unpackedSnapshotError()
      : otherFileError(this.start, this.name);
    if (other === undefined) throw error;
    if (!isOtherFileCode(toErrorInfo(error).code)) throw other;
    // The checker keeps its code.
    const { message, next } = other;
    throw rewordError(error, () => ({ message, next }));
  }

  partial(): SnapshotReport | Promise<SnapshotReport> {
    return this.checker().partial();
  }

  /** Returns the checker that read the file, or an unused one if reading never started. */
  checker(): SnapshotChecker {
    return this.chosen ?? this.open(this.format);
  }
}

class DiagnosingChecker extends DetectingChecker {
  protected override formatOf(): undefined {
    return undefined;
  }
}

/** Returns a format that reads only its own files, but says what another file is, as a detecting format does. */
export function diagnosingFormat(format: SnapshotFormat): SnapshotFormat {
  return { ...format, checker: () => new DiagnosingChecker(format, (own) => own.checker()) };
}

class DetectingWalker extends DetectingReader<ObjectWalker> implements ObjectWalker {
  async finish(): Promise<WalkSummary> {
    return (this.chosen ?? (await this.choose())).finish();
  }
}

/** Kinds that do not identify a system. The assumed format has the best messages for them. */
const GENERIC_KINDS: readonly string[] = ['openpgp', 'gzip', 'tar', 'unknown'];

/** Reads a file in the format that its first bytes indicate, and records its kind. */
export class FileKindChecker extends DetectingChecker {
  kind: FileKind = { id: 'unknown', title: 'file of an unknown kind' };

  /** @param name the file name */
  constructor(
    assumed: SnapshotFormat,
    name: string,
    open: (format: SnapshotFormat, kind: FileKind) => SnapshotChecker,
  ) {
    super(assumed, (format) => open(format, this.kind));
    this.name = name;
  }

  protected override formatOf(head: Buffer): string | undefined {
    const { start } = this;
    this.kind = detectFileKind(start, this.name);
    if (GENERIC_KINDS.includes(this.kind.id)) return undefined;
    return super.formatOf(head) ?? recognizingFormatId(start, this.name);
  }
}
