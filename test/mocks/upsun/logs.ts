import type { ServerResponse } from 'node:http';
import { setTimeout as delay } from 'node:timers/promises';
import { isOver } from './activities';
import type { LogFault } from './contract';
import type { Activity, LogItem } from './model';
import { Refusal } from './refusal';

/** Streams the logs of activities, with the oddities that the platform's have. */
export class Logs {
  readonly #missing = new Map<string, number>();
  readonly #unsealed = new Map<string, number>();
  fault: LogFault | undefined;

  /**
   * @param missing how often each answers 404 first
   * @param unsealed how often each ends before it is sealed
   */
  constructor(
    private readonly missing: number,
    private readonly unsealed: number,
  ) {}

  /**
   * Streams JSON lines until the activity has ended and all lines are sent.
   *
   * @param check validates each line before it is sent
   * @throws `Refusal` 404 while there is no log, 400 for an unknown query parameter
   */
  async send(
    activity: Activity,
    items: readonly LogItem[],
    query: URLSearchParams,
    response: ServerResponse,
    check: (line: object) => void,
  ): Promise<void> {
    if ([...query.keys()].some((name) => !QUERY_PARAMETERS.includes(name))) {
      throw new Refusal(400, 'The query is not one of a log.');
    }
    if (
      this.fault?.kind === 'missing' ||
      isAmongFirstCalls(this.#missing, activity.id, this.missing)
    ) {
      throw new Refusal(404, 'There is no log yet.');
    }
    const maxItems = Number(query.get('max_items') ?? 0);
    const maxDelaySeconds = Number(query.get('max_delay') ?? 0);
    const timeoutMs = maxDelaySeconds < 0 ? Infinity : maxDelaySeconds * 1000;
    let next = Number(query.get('start_at') ?? 0);
    const end = maxItems === 0 ? Infinity : next + maxItems;
    const isCutShort =
      this.fault?.kind === 'neverSeals' ||
      isAmongFirstCalls(this.#unsealed, activity.id, this.unsealed);
    const write = (line: object): void => {
      check(line);
      response.write(`${JSON.stringify(line)}\n`);
    };
    response.writeHead(200, { 'content-type': 'application/x-ndjson' });
    response.flushHeaders();
    const begun = Date.now();
    while (!response.destroyed) {
      // Check this first, so that lines logged just before the end are not missed.
      const isAtEnd = isOver(activity);
      for (; next < Math.min(items.length, end); next++) write(items[next] ?? {});
      if (isAtEnd || next >= end || (isCutShort && next > 0)) break;
      if (Date.now() - begun > timeoutMs) break;
      await delay(5);
    }
    if (isOver(activity) && next >= items.length && !isCutShort) write({ seal: true });
    response.end();
  }
}

const QUERY_PARAMETERS = ['start_at', 'max_items', 'max_delay'];

/** Counts a call, and returns true for the first `limit` calls. */
function isAmongFirstCalls(counts: Map<string, number>, id: string, limit: number): boolean {
  const before = counts.get(id) ?? 0;
  counts.set(id, before + 1);
  return before < limit;
}
