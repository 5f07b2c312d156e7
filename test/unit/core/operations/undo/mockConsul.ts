import { Readable } from 'node:stream';
import type { ClusterParts } from '../../../../../src/core/operations/clusterParts';
import { planUndo } from '../../../../../src/core/operations/undo/planUndo';
import type { OpenedBackup, UndoSources } from '../../../../../src/core/operations/undo/planUndo';
import { undo } from '../../../../../src/core/operations/undo/undo';
import type { UndoChoices, UndoPlan } from '../../../../../src/core/operations/undo/undoPlan';
import type { Contents, ContentsObject, VaultWriter } from '../../../../../src/core/ports';
import { createEncryptor } from '../../../../../src/openpgp/encryptor';
import type { ConsulClient } from '../../../../../src/systems/consul/api/client';
import { createConsulUndoer } from '../../../../../src/systems/consul/undo/undoer';
import type { HistoryCluster, Turns } from '../../../../support/random/undoHistory';
import { coreContext, lettersFormat, lettersSystem } from '../../mocks';

interface Step {
  Verb: string;
  Key: string;
  Index: number;
  Value?: string;
}

/** A mock of Consul's keys and transactions, with a mock vault. The core and Consul's undoer are the real ones. */
export class MockConsul implements HistoryCluster {
  readonly paths = [
    'kv/a',
    'kv/a/',
    'kv/a/b',
    'kv/a/b/',
    'kv/a/b/c',
    'kv/a/d',
    'kv/e',
    'kv/f/g',
  ] as const;
  readonly backups = new Map<string, OpenedBackup>();
  context = coreContext();
  /** Runs before each transaction. */
  onTransaction = (): void => undefined;
  private readonly keys = new Map<string, { value: number; index: number }>();
  private index = 0;
  private turns: Partial<Turns> = {};
  private safetyBackups = 0;
  private taken = this.contents();

  private readonly parts = {
    name: 'prod',
    definition: lettersSystem({ undo: { kinds: ['key'] } }),
    adapter: {
      undoer: () => createConsulUndoer(() => Promise.resolve(this.client)),
      backup: async () => {
        if (++this.safetyBackups === 2) await this.turns.afterWriting?.();
        this.taken = this.contents();
        if (this.safetyBackups === 1) await this.turns.beforeWriting?.();
        return { stream: Readable.from([Buffer.from('end')]), notes: [] };
      },
    },
    vault: {
      assertWritable: () => Promise.resolve(),
      lock: () =>
        Promise.resolve({ signal: new AbortController().signal, release: () => Promise.resolve() }),
      create: (): Promise<VaultWriter> =>
        Promise.resolve({
          file: 'backup',
          write: () => Promise.resolve(),
          abort: () => Promise.resolve(),
          commit: (manifest) => {
            this.store(manifest.id, this.taken);
            return Promise.resolve({ manifest, path: '' } as never);
          },
        }),
    },
    format: lettersFormat,
    encryptor: createEncryptor(),
    encryption: { kind: 'none' },
    decryption: {},
  } as unknown as ClusterParts;

  private readonly client = {
    write: (path: string, body: Buffer) => {
      if (path !== '/v1/txn') return Promise.resolve({ status: 200, text: '[]' });
      this.onTransaction();
      const steps = (JSON.parse(body.toString()) as { KV: Step }[]).map(({ KV }) => KV);
      return Promise.resolve(this.transact(steps));
    },
  } as unknown as ConsulClient;

  write(path: string, value: number): Promise<void> {
    if (value === 0) this.keys.delete(path);
    else this.keys.set(path, { value, index: ++this.index });
    return Promise.resolve();
  }

  read() {
    const values = this.paths.map((path) => [path, this.keys.get(path)?.value ?? 0] as const);
    return Promise.resolve(Object.fromEntries(values));
  }

  backUp(coverage?: Contents['coverage']): Promise<string> {
    const id = String(this.backups.size);
    this.store(id, { ...this.contents(), ...(coverage && { coverage }) });
    return Promise.resolve(id);
  }

  plan(backups: [string, string], choices: UndoChoices = {}) {
    const options = { choices, safetyBackup: true };
    return planUndo(this.sources(backups), this.parts, options, this.context);
  }

  undo(backups: [string, string], plan: UndoPlan, turns: Partial<Turns> = {}) {
    [this.turns, this.safetyBackups] = [turns, 0];
    return undo(this.sources(backups), this.parts, plan, this.context);
  }

  private transact(steps: readonly Step[]) {
    const Errors = steps.flatMap(({ Verb, Key, Index }, OpIndex) =>
      ['cas', 'check-index'].includes(Verb) && (this.keys.get(`kv/${Key}`)?.index ?? 0) !== Index
        ? { OpIndex, What: `failed to set key "${Key}", index is stale` }
        : [],
    );
    if (Errors.length > 0) return { status: 409, text: JSON.stringify({ Errors }) };
    for (const { Verb, Key, Value = '' } of steps) {
      if (Verb !== 'check-index') void this.write(`kv/${Key}`, Number(atob(Value)));
    }
    const KV = { Key: '', Value: null, Flags: 0, ModifyIndex: this.index };
    return { status: 200, text: JSON.stringify({ Results: [{ KV }] }) };
  }

  private store(id: string, contents: Contents): void {
    const identity = { time: new Date(this.backups.size * 1000).toISOString() };
    const manifest = { id, cluster: 'prod', sha256: { content: id } };
    const report = { format: lettersFormat.id, identity };
    this.backups.set(id, { name: id, manifest, report, contents } as OpenedBackup);
  }

  private sources([from, to]: [string, string]): UndoSources {
    const open = (id: string) => this.backups.get(id) as OpenedBackup;
    return {
      backups: [open(from), open(to)],
      readCluster: () => Promise.resolve(this.contents()),
      openBackup: (id) => Promise.resolve(open(id).contents),
    };
  }

  private contents(): Contents {
    const objects = [...this.keys]
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([path, { value, index }]): ContentsObject => {
        const facts = { ModifyIndex: index };
        return {
          ...{ path, kind: path.startsWith('kv/') ? 'key' : 'node', size: 1, secret: false, facts },
          changed: index,
          fingerprint: String(value),
          contains: () => false,
          content: () => Promise.resolve({ bytes: Buffer.from(String(value)), facts }),
        };
      });
    return {
      list: () => ({ entries: [] }),
      find: (wanted) => objects.find(({ path }) => path === wanted),
      // eslint-disable-next-line @typescript-eslint/require-await -- the port is asynchronous
      async *walk() {
        yield* objects;
        return undefined;
      },
    };
  }
}
