import assert from 'node:assert/strict';
import { expectError as expectRefusal } from '../../support/expectError';
import type { Readable } from 'node:stream';
import { createConsulAdapter } from '../../../src/systems/consul/adapter';
import { consulConnectionSchema } from '../../../src/systems/consul/definition';
import type { ClusterBackupError } from '../../../src/core/errors';
import type {
  BackupRequest,
  WholeAdapter,
  ConnectedCluster,
  RunContext,
  SnapshotReport,
  WholeRestoreRequest,
} from '../../../src/core/ports';
import type { RunningConsul } from '../../programs/consul/server';
import { formatById } from '../../../src/systems/formats';

export const MASTER_TOKEN = '11111111-2222-3333-4444-555555555555';
const silent = () => undefined;

/** A context that records the reported phases. */
export function context(signal = new AbortController().signal): RunContext & { phases: string[] } {
  const phases: string[] = [];
  return {
    signal,
    phases,
    progress: ({ phase }) => {
      if (phases.at(-1) !== phase) phases.push(phase);
    },
    log: { debug: silent, info: silent, warn: silent, error: silent },
    clock: { now: () => new Date() },
  };
}

const opened: WholeAdapter[] = [];

/** An adapter for a connection, with an environment of its own; closed by `closeAdapters`. */
export function adapterFor(
  connection: Record<string, unknown>,
  token?: string,
  env: Record<string, string> = {},
): WholeAdapter {
  const cluster: ConnectedCluster = {
    name: 'prod',
    system: 'consul',
    connection: consulConnectionSchema.parse(
      token === undefined ? connection : { ...connection, token: { env: 'TOKEN' } },
    ),
    secrets: token === undefined ? {} : { token },
  };
  const adapter = createConsulAdapter(cluster, env);
  opened.push(adapter);
  return adapter;
}

export async function closeAdapters(): Promise<void> {
  await Promise.all(opened.splice(0).map((adapter) => adapter.close()));
}

/** Takes a backup, checks it as the core does and keeps its bytes. */
export async function save(
  adapter: WholeAdapter,
  mode = 'consistent',
  request: Partial<BackupRequest> = {},
): Promise<{
  bytes: Buffer;
  report: SnapshotReport;
  notes: string[];
  incomplete?: string[] | undefined;
  version: string | undefined;
}> {
  const source = await adapter.backup({ ...request, mode }, context());
  const checker = (await formatById('consul')).checker();
  const chunks: Buffer[] = [];
  try {
    for await (const chunk of source.stream as AsyncIterable<Buffer>) {
      chunks.push(chunk);
      await checker.push(chunk);
    }
    const report = await checker.finish();
    source.validate?.(report);
    const bytes = Buffer.concat(chunks);
    return {
      bytes,
      report,
      notes: source.notes,
      incomplete: source.incomplete,
      version: source.systemVersion,
    };
  } finally {
    checker.destroy();
  }
}

/** Expects one of our errors and returns it. No error may contain the token. */
export async function refused(
  promise: Promise<unknown>,
  code: string,
): Promise<ClusterBackupError> {
  const error = await expectRefusal(promise, code);
  assert.doesNotMatch(`${error.message} ${error.next}`, new RegExp(MASTER_TOKEN));
  return error;
}

/** Sends an operator's request, expects success, and returns the response's JSON. */
export async function requestOk(
  consul: RunningConsul,
  method: string,
  path: string,
  body?: unknown,
): Promise<unknown> {
  const sent = body === undefined || Buffer.isBuffer(body) ? body : JSON.stringify(body);
  const reply = await consul.request(method, path, sent === undefined ? {} : { body: sent });
  assert.equal(reply.status, 200, `${method} ${path}: ${reply.body.toString()}`);
  const text = reply.body.toString();
  return text === '' ? undefined : (JSON.parse(text) as unknown);
}

/** A restore request for a snapshot, without choices. */
export function wholeRequest(content: SnapshotReport): WholeRestoreRequest {
  return { content, choices: {}, payloads: {} };
}

/** A restore request for tests that only check the upload. */
export function uploadRequest(stream: Readable, size: number | undefined) {
  const unread: Partial<SnapshotReport> = { stats: [], totalSize: 0 };
  return { ...wholeRequest(unread as SnapshotReport), stream, size };
}
