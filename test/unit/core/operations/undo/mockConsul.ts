import { Readable } from 'node:stream';
import {
  type OpenedBackup,
  planUndo,
  type UndoSources,
} from '../../../../../src/core/operations/undo/planUndo';
import { undo } from '../../../../../src/core/operations/undo/undo';
import type { UndoChoices, UndoPlan } from '../../../../../src/core/model/plan';
import type {
  Contents,
  ContentsObject,
  BackupFolderWriter,
  ClusterDependencies,
} from '../../../../../src/core/ports';
import { createEncryptor } from '../../../../../src/openpgp/encryptor';
import type { ConsulClient } from '../../../../../src/systems/consul/api/client';
import { createConsulUndoer } from '../../../../../src/systems/consul/restore/undoer';
import type { HistoryCluster, Turns } from '../../../../support/random/undoHistory';
import { coreContext, lettersFormat, lettersSystem } from '../../mocks';
import { mockRecords } from '../../../../support/mockRecords';

interface Step {
  Verb: string;
  Key: string;
  Index: number;
  Value?: string;
}

const KEYS = [
  'kv/a',
  'kv/a/',
  'kv/a/b',
  'kv/a/b/',
  'kv/a/b/c',
  'kv/a/d',
  'kv/e',
  'kv/f/g',
] as const;
const INTENTIONS = '/v1/connect/intentions';

interface Stored {
  value: number;
  index: number;
  /** The write has used the API of intentions from before Consul 1.9, which adds an ID. */
  id?: string;
  meta?: Record<string, string>;
}

interface Body {
  Kind?: string;
  Name?: string;
  SourceName?: string;
  DestinationName?: string;
  Description?: string;
  ExternalSNI?: string;
  Sources?: Record<string, string>[];
}

/**
 * A mock of Consul's keys, configuration entries and intentions, with a mock backup folder. The core and Consul's
 * undoer are the real ones. It follows agent/config_endpoint.go and agent/structs/config_entry_intentions.go of
 * hashicorp/consul.
 */
export class MockConsul implements HistoryCluster {
  readonly paths: HistoryCluster['paths'];
  /** In 1.9 and later: the metadata that intentions get when they are written with an ID. */
  legacyMeta: Record<string, string> = {};
  readonly backups = new Map<string, OpenedBackup>();
  context = coreContext();
  /** Runs before each transaction. */
  onTransaction = (): void => undefined;
  private readonly keys = new Map<string, Stored>();
  private index = 0;
  private turns: Partial<Turns> = {};
  private safetyBackups = 0;
  private taken = this.contents();

  readonly deps = {
    name: 'prod',
    definition: lettersSystem({
      undo: {
        kinds: ['key', 'config', 'intention'],
        undoer: () =>
          Promise.resolve(
            createConsulUndoer({ name: 'prod', client: () => Promise.resolve(this.client) }),
          ),
      },
    }),
    adapter: {
      backup: async () => {
        if (++this.safetyBackups === 2) await this.turns.afterWriting?.();
        this.taken = this.contents();
        if (this.safetyBackups === 1) await this.turns.beforeWriting?.();
        return { stream: Readable.from([Buffer.from('end')]), notes: [] };
      },
    },
    backupFolder: {
      records: mockRecords(),
      lockHolder: () => Promise.resolve(undefined),
      assertWritable: () => Promise.resolve(),
      lock: () =>
        Promise.resolve({ signal: new AbortController().signal, release: () => Promise.resolve() }),
      create: (): Promise<BackupFolderWriter> =>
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
  } as unknown as ClusterDependencies;

  private readonly client = {
    target: {},
    json: (path: string) => {
      if (path === '/v1/agent/self')
        return Promise.resolve({
          Config: { Server: true, Datacenter: 'dc1', PrimaryDatacenter: 'dc1' },
        });
      const intentions = [...this.keys].filter(([stored]) => stored.startsWith('intention/'));
      return Promise.resolve(
        intentions.map(([stored, now]) => ({ ...jsonOf(stored, now), ModifyIndex: now.index })),
      );
    },
    getText: (path: string) => {
      const now = this.keys.get(path.slice('/v1/'.length));
      return reply({ ModifyIndex: now?.index }, now ? 200 : 404);
    },
    write: (path: string, body: Buffer, { method = 'PUT', query = { cas: '' } }) => {
      const sent: unknown = JSON.parse(body.toString() || '{}');
      if (path.startsWith('/v1/config'))
        return this.writeEntry(path, sent as Body, method, query.cas);
      if (path.startsWith(INTENTIONS)) return this.writeIntention(path, sent as Body, method);
      if (path !== '/v1/txn') return reply([]);
      this.onTransaction();
      return Promise.resolve(this.transact((sent as { KV: Step }[]).map(({ KV }) => KV)));
    },
  } as unknown as ConsulClient;

  /** @param version since 1.9, intentions are configuration entries; since 1.11, deleting an entry has check-and-set */
  constructor(private readonly version: '1.8' | '1.9' | '1.11' = '1.8') {
    const intentions =
      version === '1.8'
        ? ['intention/a/b', 'intention/*/b', 'intention/b/a']
        : ['config/service-intentions/a', 'config/service-intentions/b'];
    this.paths = [...KEYS, 'config/service-defaults/a', 'config/service-defaults/b', ...intentions];
  }

  write(path: string, value: number, hasId = true): Promise<void> {
    const index = ++this.index;
    const legacy = hasId && { id: this.keys.get(path)?.id ?? `id-${index}`, meta: this.legacyMeta };
    if (value === 0) this.keys.delete(path);
    else this.keys.set(path, { value, index, ...legacy });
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

  plan(backups: [string, string?], choices: UndoChoices = {}, safetyBackup = true) {
    const options = { choices, safetyBackup };
    return planUndo(this.sources(backups), this.deps, options, this.context);
  }

  undo(backups: [string, string?], plan: UndoPlan, turns: Partial<Turns> = {}) {
    [this.turns, this.safetyBackups] = [turns, 0];
    return undo(this.sources(backups), this.deps, plan, this.context);
  }

  private async writeEntry(url: string, body: Body, method: string, cas: string) {
    const isDelete = method === 'DELETE';
    const path = isDelete ? url.slice('/v1/'.length) : `config/${body.Kind}/${body.Name}`;
    const checksIndex = cas !== '' && (!isDelete || this.version === '1.11');
    if (checksIndex && Number(cas) !== (this.keys.get(path)?.index ?? 0)) return reply(false);
    const [source] = body.Sources ?? [];
    if (source && 'LegacyMeta' in source) throw new Error('Sources[0].LegacyMeta must be omitted');
    await this.write(path, Number(source?.['Description'] ?? body.ExternalSNI ?? 0), false);
    return reply(isDelete && !checksIndex ? {} : true);
  }

  private async writeIntention(url: string, body: Body, method: string) {
    const [byId] = [...this.keys].find(([, { id }]) => url === `${INTENTIONS}/${id}`) ?? [];
    const path = method === 'POST' ? `intention/${body.SourceName}/${body.DestinationName}` : byId;
    if (path === undefined) throw new Error('Cannot modify non-existent intention');
    if (method === 'POST' && this.keys.has(path)) throw new Error('duplicate intention found');
    await this.write(path, Number(body.Description ?? 0));
    return reply({});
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
    return { status: 200, text: JSON.stringify({ Results: [] }) };
  }

  private store(id: string, contents: Contents): void {
    const created = new Date(this.backups.size * 1000).toISOString();
    const manifest = {
      id,
      cluster: 'prod',
      created,
      origin: { kind: 'manual' },
      sha256: { content: id },
    };
    const report = { format: lettersFormat.id, identity: {} };
    this.backups.set(id, { name: id, manifest, report, contents } as OpenedBackup);
  }

  private sources([from, to]: [string, string?]): UndoSources {
    const open = (id: string) => this.backups.get(id) as OpenedBackup;
    return {
      backups: to === undefined ? [open(from)] : [open(from), open(to)],
      readCluster: () => Promise.resolve(this.contents()),
      openBackup: (id) => Promise.resolve(open(id).contents),
    };
  }

  private contents(): Contents {
    const objects = [...this.keys]
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([path, stored]): ContentsObject => {
        const { value, index } = stored;
        const [folder = ''] = path.split('/');
        const text = folder === 'kv' ? String(value) : JSON.stringify(jsonOf(path, stored));
        const facts = { ModifyIndex: index };
        return {
          path,
          kind: folder === 'kv' ? 'key' : folder,
          size: 1,
          secret: false,
          facts,
          changed: index,
          fingerprint: text,
          contains: () => false,
          content: () => Promise.resolve({ bytes: Buffer.from(text), facts }),
        };
      });
    return {
      list: (folder) => ({
        entries: objects.flatMap(({ path, kind }) =>
          path.startsWith(folder) ? { path, kind, size: 1, secret: false } : [],
        ),
      }),
      find: (wanted) => objects.find(({ path }) => path === wanted),
      async *walk() {
        yield* objects;
        return undefined;
      },
    };
  }
}

function reply(body: unknown, status = 200) {
  return Promise.resolve({ status, text: JSON.stringify(body) });
}

/** A record as a snapshot has it. The index stands for the time of the write. */
function jsonOf(path: string, { value, index, id, meta }: Stored): object {
  const [folder, first, second] = path.split('/');
  const rule = { Action: 'allow', Description: String(value) };
  if (folder === 'intention')
    return {
      ID: id,
      SourceName: first,
      DestinationName: second,
      ...rule,
      UpdatedAt: new Date(index * 1000).toISOString(),
    };
  if (first !== 'service-intentions')
    return { Kind: first, Name: second, ExternalSNI: String(value) };
  const legacy = id && { LegacyID: id, LegacyMeta: meta, LegacyUpdateTime: index };
  return { Kind: first, Name: second, Sources: [{ Name: 'web', ...rule, ...legacy }] };
}
