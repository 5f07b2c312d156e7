import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { downloadHosted } from '../../../../../../src/core/operations/backup/downloadHosted';
import type {
  BackupSource,
  HostedBackups,
  RunContext,
  SnapshotFormat,
  SnapshotReport,
  SystemDefinition,
  BackupFolder,
  ClusterDependencies,
} from '../../../../../../src/core/ports';
import { createEncryptor } from '../../../../../../src/openpgp/encryptor';
import { snapshotErrors } from '../../../../../../src/archives/snapshotErrors';
import { openBackupFolder } from '../../../../../../src/backupFolder/backupFolder';
import { testContext } from '../../../../../unit/systems/shared/context';

const PASSPHRASE = 'four words of mine';
const PIECE = 64 * 1024;
const encryptor = createEncryptor({ s2kCount: 0 });

interface Gate {
  /** Resolves once the gate is open. */
  pass(): Promise<void>;
  open(): void;
}

function gate(): Gate {
  let open: () => void = () => undefined;
  const passed = new Promise<void>((resolve) => (open = resolve));
  return { pass: () => passed, open };
}

/** Resolves when the number is not zero and has not changed for many turns of the event loop. */
async function settled(figure: () => number): Promise<number> {
  for (let same = 0, last = 0; same < 2000; same++) {
    if (figure() !== last || last === 0) [same, last] = [0, figure()];
    await new Promise((resolve) => setImmediate(resolve));
  }
  return figure();
}

interface Overrides {
  /** Called with each chunk that is checked. */
  check?: (chunk: Uint8Array) => Promise<void>;
  /** Called at the end of the check. */
  finish?: () => void;
  backupFolder?: (backupFolder: BackupFolder) => BackupFolder;
  source?: Partial<BackupSource>;
  passphrase?: string;
}

describe('a backup that arrives as an OpenPGP message', () => {
  let folder: string;
  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'cb-sealed-'));
  });
  afterEach(() => rm(folder, { recursive: true, force: true }));

  const backupFolderOf = () =>
    openBackupFolder({
      folder,
      clock: { now: () => new Date() },
    });

  function formatOf({ check, finish }: Overrides): SnapshotFormat {
    let contentBytes = 0;
    const report = (): SnapshotReport => ({
      format: 'plain',
      identity: {},
      servers: [],
      stats: [],
      totalSize: contentBytes,
      counts: { Byte: contentBytes },
      facts: {},
      contentBytes,
    });
    return {
      id: 'plain',
      title: 'Plain',
      checker: () => ({
        push: async (chunk) => {
          contentBytes += chunk.length;
          await check?.(chunk);
        },
        finish: () => {
          finish?.();
          return Promise.resolve(report());
        },
        partial: report,
        destroy: () => undefined,
      }),
    };
  }

  /** Downloads the stream from a mock platform. */
  function fetch(stream: Readable, wishes: Overrides = {}, context: RunContext = testContext()) {
    const source: BackupSource = { stream, notes: [], preEncrypted: true, ...wishes.source };
    const hosted: HostedBackups = {
      title: 'On the Platform',
      list: () => Promise.resolve({ backups: [], warnings: [] }),
      create: () => Promise.reject(new Error('not asked for')),
      download: { open: () => Promise.resolve(source) },
    };
    const definition = {
      id: 'plain',
      title: 'Plain',
      capabilities: {
        modes: [
          { id: 'stream', title: '', description: '' },
          { id: 'kept', title: '', description: '', hosted: true },
        ],
        hosted,
        mayEncryptItself: true,
      },
      format: { ending: '.plain' },
    } as unknown as SystemDefinition;
    const deps: ClusterDependencies = {
      name: 'prod',
      definition,
      adapter: {} as ClusterDependencies['adapter'],
      backupFolder: (wishes.backupFolder ?? ((backupFolder) => backupFolder))(backupFolderOf()),
      format: formatOf(wishes),
      encryptor,
      encryption: { kind: 'none' },
      decryption: { passphrase: wishes.passphrase ?? PASSPHRASE },
    };
    return downloadHosted(deps, { id: '1', origin: { kind: 'manual' } }, context);
  }

  async function sealed(content: Buffer): Promise<Buffer> {
    const request = { kind: 'passphrase', passphrase: PASSPHRASE } as const;
    return buffer((await encryptor.encrypt(Readable.from([content]), request)).stream);
  }

  /** Streams the message in chunks, as a network would. */
  function streamOf(message: Buffer, onRead: (bytes: number) => void = () => undefined): Readable {
    return Readable.from(
      (function* () {
        for (let at = 0; at < message.length; at += PIECE) {
          onRead(Math.min(message.length, at + PIECE));
          yield message.subarray(at, at + PIECE);
        }
      })(),
    );
  }

  const content = Buffer.from('what a platform keeps\n'.repeat(20_000));

  async function assertNothingStored(): Promise<void> {
    assert.deepEqual(await backupFolderOf().list(), []);
    const files = await readdir(folder, { recursive: true, withFileTypes: true });
    const left = files.filter((f) => f.isFile() && !f.name.includes('lock')).map((f) => f.name);
    assert.deepEqual(left, []);
  }

  async function assertFails(promise: Promise<unknown>, code: string): Promise<void> {
    await assert.rejects(promise, (error: Error & { code?: unknown }) => {
      assert.equal(error.code, code, error.stack);
      return true;
    });
    await assertNothingStored();
  }

  it('is stored byte for byte, and is decrypted and verified at the same time', async () => {
    const message = await sealed(content);
    let checked = 0;
    const { manifest, path } = await fetch(streamOf(message), {
      check: (chunk) => {
        checked += chunk.length;
        return Promise.resolve();
      },
    });
    assert.equal(checked, content.length);
    assert.equal(manifest.encryption.kind, 'passphrase');
    assert.equal(manifest.mode, 'kept');
    assert.match(path, /\.plain\.gpg$/);
    const sha256 = (bytes: Buffer) => createHash('sha256').update(bytes).digest('hex');
    assert.equal(manifest.sha256.content, sha256(content));
    assert.equal(manifest.sha256.stored, sha256(message));
    assert.equal(manifest.bytes, message.length);
    assert.equal(manifest.verification?.result, 'ok');
    const [kept] = await backupFolderOf().list();
    assert.ok(kept !== undefined);
    const stored = await buffer(await backupFolderOf().read(kept));
    assert.ok(stored.equals(message));
  });

  it('refuses a wrong passphrase, and keeps nothing', async () => {
    const message = await sealed(content);
    await assertFails(
      fetch(streamOf(message), { passphrase: 'another' }),
      'openpgp.wrongPassphrase',
    );
  });

  it('refuses a message with a changed byte, even near its end', async () => {
    const message = await sealed(content);
    message.writeUInt8(message.readUInt8(message.length - 100_000) ^ 1, message.length - 100_000);
    await assertFails(fetch(streamOf(message)), 'openpgp.damaged');
  });

  for (const missing of [1, 30, PIECE + 1]) {
    it(`refuses a message that lacks its last ${missing} bytes`, async () => {
      const message = await sealed(content);
      const cut = message.subarray(0, message.length - missing);
      await assertFails(fetch(streamOf(cut)), 'openpgp.damaged');
    });
  }

  it('refuses extra data after the message', async () => {
    const message = Buffer.concat([await sealed(content), Buffer.from('more')]);
    await assertFails(fetch(streamOf(message)), 'openpgp.damaged');
  });

  it('stores nothing if the platform cuts off the stream', async () => {
    const message = await sealed(content);
    async function* cut() {
      for await (const piece of streamOf(message.subarray(0, 2 * PIECE))) yield piece as Buffer;
      throw Object.assign(new Error('The line is cut.'), { code: 'http.cut' });
    }
    await assertFails(fetch(Readable.from(cut())), 'http.cut');
  });

  it('stores nothing if the content fails verification, in the middle or at the end', async () => {
    const damaged = () => snapshotErrors.badTar({ message: 'The archive is damaged.' });
    const message = await sealed(content);
    let pieces = 0;
    const check = () => (++pieces < 2 ? Promise.resolve() : Promise.reject(damaged()));
    await assertFails(fetch(streamOf(message), { check }), 'snapshot.badTar');
    const finish = () => {
      throw damaged();
    };
    await assertFails(fetch(streamOf(message), { finish }), 'snapshot.badTar');
  });

  it('stores nothing if the validation of the cluster type fails', async () => {
    const judge = (report: SnapshotReport) => {
      assert.equal(report.contentBytes, content.length);
      throw snapshotErrors.truncated({ message: 'There is too little in it.' });
    };
    const message = await sealed(content);
    await assertFails(
      fetch(streamOf(message), { source: { validate: judge } }),
      'snapshot.truncated',
    );
  });

  for (const at of ['the backup folder', 'the check'] as const) {
    it(`reads no further than a few megabytes ahead of ${at}`, async () => {
      const large = Buffer.alloc(48 << 20, 'x');
      const message = await sealed(large);
      let given = 0;
      const closed = gate();
      const fetching = fetch(
        streamOf(message, (bytes) => (given = bytes)),
        at === 'the check' ? { check: () => closed.pass() } : { backupFolder: slow(closed) },
      );
      fetching.catch(() => undefined);
      assert.ok((await settled(() => given)) < 12 << 20, `${given} bytes were read`);
      closed.open();
      const { manifest } = await fetching;
      assert.equal(manifest.bytes, message.length);
      assert.equal(manifest.counts?.['Byte'], large.length);
    });
  }

  it('can be cancelled while it waits for the platform, the backup folder or the checker', async () => {
    const message = await sealed(Buffer.alloc(16 << 20, 'x'));
    const closed = gate();
    const hangs = () => new Readable({ read: () => undefined });
    const ways: [string, () => Readable, Overrides][] = [
      ['silent from the beginning', hangs, {}],
      [
        'silent in the middle',
        () => {
          const stream = hangs();
          stream.push(message.subarray(0, PIECE));
          return stream;
        },
        {},
      ],
      ['a check that waits', () => streamOf(message), { check: () => closed.pass() }],
    ];
    for (const [way, stream, wishes] of ways) {
      const abort = new AbortController();
      let asked = false;
      const progress = () => void (asked = true);
      const context = { ...testContext(abort.signal), progress };
      const source = stream();
      const fetching = fetch(source, wishes, context);
      fetching.catch(() => undefined);
      await settled(() => Number(asked));
      abort.abort();
      await assertFails(fetching, 'core.cancelled');
      assert.ok(source.destroyed, way);
    }
  });

  it('does not leak a listener for each chunk', async () => {
    const warnings: Error[] = [];
    const warn = (warning: Error) => void warnings.push(warning);
    process.on('warning', warn);
    try {
      // A slow check, so that each chunk has to wait.
      const check = () => new Promise<void>((resolve) => setTimeout(resolve, 3));
      await fetch(streamOf(await sealed(Buffer.alloc(16 << 20, 'x'))), { check });
      await new Promise((resolve) => setImmediate(resolve));
    } finally {
      process.off('warning', warn);
    }
    assert.deepEqual(warnings, []);
  });

  /** A backup folder that accepts no writes until the gate is open. */
  const slow = (closed: Gate) => (backupFolder: BackupFolder) => ({
    ...backupFolder,
    location: backupFolder.location,
    lock: backupFolder.lock.bind(backupFolder),
    create: async (options: Parameters<BackupFolder['create']>[0]) => {
      const writer = await backupFolder.create(options);
      return {
        file: writer.file,
        write: async (chunk: Uint8Array) => {
          await closed.pass();
          await writer.write(chunk);
        },
        commit: writer.commit.bind(writer),
        abort: writer.abort.bind(writer),
      };
    },
  });
});
