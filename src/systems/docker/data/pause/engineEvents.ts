import type { Readable } from 'node:stream';
import * as z from 'zod';
import { messageOf } from '../../../../core/errors';
import type { DockerEngine } from '../../engine/engine';
import { StallDetector } from '../../../shared/http/stallDetector';

const eventSchema = z.looseObject({
  Type: z.string(),
  Action: z.string(),
  Actor: z.looseObject({
    ID: z.string(),
    Attributes: z.record(z.string(), z.string()).nullish(),
  }),
});

/** An event after which a volume may be written to. */
export type EngineEvent =
  | { kind: 'mounted'; volume: string; container: string }
  | { kind: 'started' | 'resumed' | 'copiedInto'; container: string; name: string }
  | { kind: 'broken'; reason: string };

/** How long an engine may take to start the event stream, and to complete an event. */
const TIMEOUT_SECONDS = 10;
/** The maximum length of an event, which includes the labels of its container. */
const MAX_EVENT_CHARS = 4 << 20;

type Listener = (event: EngineEvent) => void;

/** A subscription to the events of one engine. */
export class EngineEvents {
  readonly #listeners = new Set<Listener>();
  readonly #controller = new AbortController();
  /** Why the event stream ended. */
  endReason: string | undefined;

  private constructor() {}

  /** @throws the engine's error */
  static async follow(engine: DockerEngine, signal: AbortSignal): Promise<EngineEvents> {
    const events = new EngineEvents();
    // `mount` names the volume, and comes before the first process of the container starts (moby daemon/volumes_unix.go).
    const filters = {
      type: ['container', 'volume'],
      event: ['mount', 'start', 'unpause', 'extract-to-dir'],
    };
    const { body } = await engine.stream('/events', {
      query: { filters },
      purpose: 'follow its events',
      signal: AbortSignal.any([signal, events.#controller.signal]),
      timeout: TIMEOUT_SECONDS,
      idle: Infinity,
    });
    void events.#read(body);
    return events;
  }

  /** @returns a function that removes the listener */
  listen(listener: Listener): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  close(): void {
    this.#listeners.clear();
    this.#controller.abort();
  }

  async #read(body: Readable): Promise<void> {
    let reason = 'the engine ended them';
    try {
      for await (const line of readEventLines(body)) {
        const event =
          line.trim() === '' ? undefined : toEngineEvent(eventSchema.parse(JSON.parse(line)));
        if (event !== undefined) this.#emit(event);
      }
    } catch (error) {
      reason = messageOf(error);
    }
    this.endReason = reason;
    this.#emit({ kind: 'broken', reason });
  }

  #emit(event: EngineEvent): void {
    for (const listener of this.#listeners) listener(event);
  }
}

/** Splits the stream into lines. The timeout applies within a line, not between lines. */
async function* readEventLines(body: Readable): AsyncGenerator<string> {
  let rest = '';
  const pace = new StallDetector(TIMEOUT_SECONDS * 1000);
  const timer = setInterval(() => {
    if (rest === '' || !pace.hasStalled()) return;
    body.destroy(new Error(`an event was not complete after ${TIMEOUT_SECONDS} seconds`));
  }, pace.checkIntervalMs).unref();
  try {
    for await (const text of body.setEncoding('utf8') as AsyncIterable<string>) {
      for (const [at, part] of text.split('\n').entries()) {
        if (at > 0) {
          yield rest;
          rest = '';
          pace.restart();
        }
        rest += part;
        if (rest.length > MAX_EVENT_CHARS)
          throw new Error(`an event is larger than ${MAX_EVENT_CHARS >> 20} MiB`);
      }
    }
  } finally {
    clearInterval(timer);
  }
}

function toEngineEvent({
  Type,
  Action,
  Actor,
}: z.infer<typeof eventSchema>): EngineEvent | undefined {
  const { ID, Attributes } = Actor;
  if (Type === 'volume') {
    const isWritten = Action === 'mount' && Attributes?.['read/write'] !== 'false';
    if (!isWritten) return undefined;
    return { kind: 'mounted', volume: ID, container: Attributes?.['container'] ?? '' };
  }
  const name = Attributes?.['name'] ?? ID.slice(0, 12);
  if (Action === 'start') return { kind: 'started', container: ID, name };
  if (Action === 'extract-to-dir') return { kind: 'copiedInto', container: ID, name };
  return Action === 'unpause' ? { kind: 'resumed', container: ID, name } : undefined;
}
