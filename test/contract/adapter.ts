import assert from 'node:assert/strict';
import { z } from 'zod';
import { isClusterBackupError } from '../../src/core/errors';
import { Readable } from 'node:stream';
import {
  isItemised,
  type ItemisedAdapter,
  type RunContext,
  type SnapshotReport,
  type SystemDefinition,
  type WholeAdapter,
} from '../../src/core/ports';
import { itemisedPlan } from '../support/itemisedPlan';

/** An adapter whose backups are stored in a backup folder and restored from it. */
type Adapter = WholeAdapter | ItemisedAdapter;

/** A running cluster to test the adapter contract against. */
export interface AdapterSubject {
  /** A fresh adapter for the running cluster. */
  adapter(): Adapter;
  /** A fresh adapter for an unreachable address. */
  unreachable(): Adapter;
  /** Secrets in use; none may show in an error. */
  secrets: readonly string[];
  /** Verifies the output of `backup()`. Throws if it is damaged. */
  check(bytes: Buffer): Promise<SnapshotReport>;
}

/**
 * Tests the contract that every adapter must fulfil.
 *
 * @param subject called after the suite's own hooks have started the cluster
 */
export function adapterContract(
  definition: SystemDefinition,
  subject: () => AdapterSubject,
  { hasCounts = true, codePrefix = definition.id } = {},
): void {
  describe(`the definition of ${definition.id}`, () => {
    const fields = Object.keys(definition.schema.shape);

    it('lists only its own fields as secrets or paths', () => {
      for (const name of [...definition.secretFields, ...definition.pathFields]) {
        assert.ok(fields.includes(name.replace(/\[\]\..*/, '')), name);
      }
    });

    it('describes every field for the JSON schema', () => {
      const schema = z.toJSONSchema(definition.schema, { io: 'input' });
      for (const [name, field] of Object.entries(schema.properties ?? {})) {
        assert.ok(typeof field === 'object' && (field.description ?? '').length > 10, name);
      }
    });

    it('does not use the field names that all clusters share', () => {
      for (const name of ['system', 'vault', 'encryption']) assert.ok(!fields.includes(name));
    });

    it('has modes with unique IDs, and a file extension', () => {
      const ids = definition.capabilities.modes.map(({ id }) => id);
      assert.ok(ids.length > 0);
      assert.equal(new Set(ids).size, ids.length);
      assert.match(definition.format?.ending ?? '', /^\.\w/);
    });
  });

  describe(`the adapter of ${definition.id}`, function () {
    this.timeout(60_000);
    let adapter: Adapter;
    beforeEach(() => (adapter = subject().adapter()));
    afterEach(() => adapter.close());

    it('reports the health and version of the cluster', async () => {
      const status = await adapter.status(context());
      assert.ok(['healthy', 'degraded', 'noLeader'].includes(status.health));
      assert.ok(status.version);
      // Must be plain data, because it is sent between processes.
      assert.deepEqual(structuredClone(status), status);
    });

    it('counts in whole numbers', async () => {
      const { counts } = await adapter.inventory(context());
      assert.equal(Object.keys(counts).length > 0, hasCounts);
      for (const [name, count] of Object.entries(counts)) {
        assert.ok(Number.isSafeInteger(count) && count >= 0, name);
      }
    });

    for (const { id } of definition.capabilities.modes.filter(({ hosted }) => !hosted)) {
      it(`makes an intact backup in mode ${id}, and plans its restore`, async () => {
        const source = await adapter.backup({ mode: id }, context());
        const bytes = Buffer.concat((await source.stream.toArray()) as Buffer[]);
        const report = await subject().check(bytes);
        assert.equal(report.format, definition.format?.id);
        const open = () => Promise.resolve(Readable.from([bytes]));
        const items = isItemised(adapter)
          ? (
              await itemisedPlan(
                adapter,
                { content: report, choices: {}, payloads: {}, open },
                context(),
              )
            ).items
          : (await adapter.planRestore({ content: report, choices: {}, payloads: {} }, context()))
              .items;
        for (const item of items) assert.match(item.code, new RegExp(`^${codePrefix}\\.\\w+$`));
      });
    }

    it('refuses a mode it does not have', () =>
      assertFails(adapter.backup({ mode: 'no such mode' }, context()), 'usage'));

    it('stops when it is cancelled, before or during an operation', async () => {
      await assertFails(adapter.status(context(AbortSignal.abort())), 'cancelled');
      await assertFails(adapter.inventory(context(AbortSignal.abort())), 'cancelled');
      const stop = new AbortController();
      const mode = definition.capabilities.modes[0]?.id ?? '';
      const source = await adapter.backup({ mode }, context(stop.signal));
      stop.abort();
      await assertFails(source.stream.toArray(), 'cancelled');
    });

    it('fails when the cluster does not respond', async () => {
      const lost = subject().unreachable();
      try {
        await assertFails(lost.status(context()), 'failed');
      } finally {
        await lost.close();
      }
    });

    it('can be closed twice', async () => {
      await adapter.close();
      await adapter.close();
    });
  });

  async function assertFails(promise: Promise<unknown>, category: string): Promise<void> {
    await assert.rejects(promise, (error) => {
      assert.ok(isClusterBackupError(error), String(error));
      assert.equal(error.category, category, error.message);
      assert.ok(error.message.endsWith('.') && error.next.endsWith('.'), error.message);
      for (const secret of subject().secrets) {
        assert.ok(!`${error.message} ${error.next}`.includes(secret));
      }
      return true;
    });
  }
}

function context(signal = new AbortController().signal): RunContext {
  const silent = () => undefined;
  return {
    signal,
    progress: silent,
    log: { debug: silent, info: silent, warn: silent, error: silent },
    clock: { now: () => new Date() },
  };
}
