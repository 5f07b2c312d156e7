import type { Readable } from 'node:stream';
import { asError } from '../../../core/util/catchErrors';
import { EntryChecker, type EntryLimits } from '../../../archives/tar/entryChecker';
import { ArchiveReader, type ArchiveListener } from './archiveReader';
import type { SwarmHead } from './headReader';
import type { ContentSummary, Definition, SwarmSummary } from './layout';

/** Collects the head of an archive while it is read. */
class HeadCollector {
  /** Complete once the head has ended. */
  head: SwarmHead | undefined;
  readonly reader: ArchiveReader;

  constructor(listener: Omit<ArchiveListener, 'definition' | 'stack' | 'headEnd'> = {}) {
    const definitions: Definition[] = [];
    const stacks: SwarmHead['stacks'] = [];
    this.reader = new ArchiveReader({
      ...listener,
      definition: (definition) => definitions.push(definition),
      stack: (name, yaml) => stacks.push({ name, yaml }),
      headEnd: () => {
        const { manifest, secrets, sha256 } = this.reader.head;
        if (manifest === undefined || sha256 === undefined) return;
        this.head = { manifest, definitions, secrets, stacks, sha256 };
      },
    });
    // Sinks buffer pieces too, and both together would take too much memory.
    this.reader.pieces.readsAhead = false;
  }
}

/**
 * Reads the manifest, definitions and stacks into memory (up to `MAX_HEAD_BYTES`), then destroys the stream without
 * reading the contents.
 *
 * @throws `snapshot.*`, or the stream's error
 */
export async function readSwarmHead(stream: Readable): Promise<SwarmHead> {
  const collector = new HeadCollector();
  try {
    for await (const chunk of stream as AsyncIterable<Uint8Array>) {
      try {
        await collector.reader.push(chunk);
      } catch (error) {
        // Damage after the head is reported when that part is read.
        if (collector.head === undefined) throw error;
      }
      if (collector.head !== undefined) return collector.head;
    }
    await collector.reader.finish();
    throw new Error('The archive ended without an end.');
  } finally {
    stream.destroy();
  }
}

/** Receives the tar of one content, in order. */
export interface ContentSink {
  /** Resolves when the bytes are consumed (back-pressure). They are valid only until then. */
  write(chunk: Buffer): Promise<void> | void;
  /** Called when the tar is complete and all its entries have been accepted. */
  end(summary: ContentSummary): Promise<void> | void;
  /** Called instead of `end` if the archive is damaged, the content is unsafe, or the walk was stopped. */
  abort?(error: Error): Promise<void>;
}

/** Passes a content to several sinks. */
export function joinSinks(...sinks: ContentSink[]): Required<ContentSink> {
  return {
    async write(chunk) {
      for (const sink of sinks) await sink.write(chunk);
    },
    async end(summary) {
      for (const sink of sinks) await sink.end(summary);
    },
    async abort(error) {
      for (const sink of sinks) await sink.abort?.(error);
    },
  };
}

export interface WalkHandlers {
  /** Before any content. */
  head?(head: SwarmHead): Promise<void> | void;
  /** Returns the sink for a content, or undefined to skip it. Skipped pieces are checked, but not unpacked. */
  content(folder: string): Promise<ContentSink | undefined> | ContentSink | undefined;
  /** Called when the archive has ended without damage. */
  end?(summary: SwarmSummary): Promise<void> | void;
  /** Ends the walk early. The sinks must compare their contents with a verification, because no summary does. */
  isDone?(): boolean;
  limits?: EntryLimits;
}

/** How much is parsed before the sinks get it. Compressed pieces can unpack to 700 times as much. */
const STEP_BYTES = 32 << 10;

/** An action that is queued while a chunk of the archive is parsed. */
type WalkStep =
  | { kind: 'head'; head: SwarmHead }
  | { kind: 'begin'; folder: string }
  | { kind: 'bytes'; bytes: Buffer }
  | { kind: 'end'; summary: ContentSummary }
  | { kind: 'refuse'; error: Error };

/**
 * Reads an archive to its end and passes the contents to sinks. Each entry is checked before its first byte is passed
 * on, so nothing of an unsafe entry reaches a sink. Unsafe entries in skipped contents are ignored.
 *
 * @throws `snapshot.*`, or the error of the stream or a sink; the open sink is then aborted
 */
export async function walkSwarmArchive(stream: Readable, handlers: WalkHandlers): Promise<void> {
  const walk = new ArchiveWalk(handlers);
  try {
    for await (const chunk of stream as AsyncIterable<Uint8Array>) {
      for (let at = 0; at < chunk.length; at += STEP_BYTES) {
        await walk.push(chunk.subarray(at, at + STEP_BYTES));
        if (handlers.isDone?.()) return;
      }
    }
    await walk.finish();
  } catch (error) {
    await walk.abort(asError(error));
    throw error;
  } finally {
    stream.destroy();
  }
}

class ArchiveWalk {
  private readonly collector: HeadCollector;
  private steps: WalkStep[] = [];
  private sink: ContentSink | undefined;
  private checker: EntryChecker | undefined;
  /** Why the current content is no longer passed on. Thrown only if the content has a sink. */
  private refusal: Error | undefined;
  /** Bytes that have been read, but whose entries have not been accepted yet. They begin at `releasedBytes`. */
  private pending: Buffer[] = [];
  private releasedBytes = 0;

  constructor(private readonly handlers: WalkHandlers) {
    this.collector = new HeadCollector({
      contentBegin: (folder) => this.begin(folder),
      entry: (entry) => {
        if (this.refusal !== undefined) return;
        try {
          this.checker?.check(entry);
        } catch (error) {
          this.refusal = asError(error);
          this.steps.push({ kind: 'refuse', error: this.refusal });
        }
      },
      content: (slice, settled) => this.content(slice, settled),
      contentEnd: (summary) => {
        this.release(summary.bytes);
        this.steps.push({ kind: 'end', summary });
      },
    });
  }

  async push(chunk: Uint8Array): Promise<void> {
    const before = this.collector.head;
    await this.collector.reader.push(chunk);
    const { head } = this.collector;
    if (before === undefined && head !== undefined) this.steps.unshift({ kind: 'head', head });
    await this.runSteps();
  }

  async finish(): Promise<void> {
    const summary = await this.collector.reader.finish();
    await this.runSteps();
    await this.handlers.end?.(summary);
  }

  async abort(error: Error): Promise<void> {
    const { sink } = this;
    this.sink = undefined;
    await sink?.abort?.(error).catch(() => undefined);
  }

  private begin(folder: string): void {
    this.checker = new EntryChecker(folder, this.handlers.limits);
    this.refusal = undefined;
    this.pending = [];
    this.releasedBytes = 0;
    this.steps.push({ kind: 'begin', folder });
  }

  private content(slice: Buffer, settled: number): void {
    if (this.refusal !== undefined) return;
    this.pending.push(slice);
    this.release(settled);
  }

  /** Passes on the bytes before an offset in the tar. */
  private release(settled: number): void {
    if (this.refusal !== undefined) return;
    while (this.releasedBytes < settled) {
      const [first] = this.pending;
      if (first === undefined) return;
      const bytes = first.subarray(0, settled - this.releasedBytes);
      this.releasedBytes += bytes.length;
      if (bytes.length === first.length) this.pending.shift();
      else this.pending[0] = first.subarray(bytes.length);
      this.steps.push({ kind: 'bytes', bytes });
    }
  }

  private async openSink(folder: string): Promise<void> {
    this.sink = await this.handlers.content(folder);
    if (this.sink === undefined) this.collector.reader.skip(folder);
  }

  private async runSteps(): Promise<void> {
    const { steps } = this;
    this.steps = [];
    for (const step of steps) {
      if (step.kind === 'head') await this.handlers.head?.(step.head);
      else if (step.kind === 'begin') await this.openSink(step.folder);
      else if (step.kind === 'bytes') await this.sink?.write(step.bytes);
      else if (step.kind === 'refuse' && this.sink !== undefined) throw step.error;
      else if (step.kind === 'end') {
        const { sink } = this;
        this.sink = undefined;
        await sink?.end(step.summary);
      }
    }
  }
}
