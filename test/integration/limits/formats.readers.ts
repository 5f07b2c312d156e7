import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import type { SnapshotChecker } from '../../../src/core/ports';
import { tablesFormat } from '../../../src/databases/safety/format';
import { LITERAL_HEAD, readContent } from '../../../src/openpgp/content';
import { createEncryptor } from '../../../src/openpgp/encryptor';
import { Tag, writePacket } from '../../../src/openpgp/packets';
import { writePassphrasePacket } from '../../../src/openpgp/passphrasePacket';
import { RaftChecker } from '../../../src/systems/consul/snapshot/checker';
import { BackupChecker } from '../../../src/systems/consul/contents/anyBackup';
import { SAVED_OBJECTS_MARK } from '../../../src/systems/consul/snapshot/savedObjectsMark';
import * as allFormats from '../../../src/systems/formats';
import { MarathonChecker } from '../../../src/systems/dcos/marathon/checker';
import { exportText } from '../../../src/systems/dcos/marathon/tree';
import { KubernetesChecker } from '../../../src/systems/kubernetes/archive/checker';
import { writeHeaderChecksum } from '../../../src/archives/tar/tarHeaders';
import { TarReader } from '../../../src/archives/tar/tarReader';
import { SwarmChecker } from '../../../src/systems/docker/archive/checker';
import { ExportCheck } from '../../../src/systems/docker/images/exportCheck';
import { UcpChecker } from '../../../src/systems/ucp/archive/checker';
import { EtcdChecker } from '../../../src/systems/etcd/snapshot/checker';
import { nomadFormat } from '../../../src/systems/nomad/format';
import { ExportChecker } from '../../../src/systems/upsun/archive/checker';
import { VaultChecker } from '../../../src/systems/vault/snapshot/checker';
import { kubernetesArchive, objectOf } from '../../support/kubernetes/archives';
import { snapOf, tarHeader } from '../../support/snapshots/archives';
import { paddedEtcdSnapshot, withPageCount, zipped } from '../../support/snapshots/etcd';
import { nomadSnapshot } from '../../support/snapshots/nomad';
import { kv, stateBin } from '../../support/snapshots/records';
import { CREATED, manifestOf, swarmArchive, tarWith } from '../../support/snapshots/swarm';
import { savedTables } from '../../support/snapshots/tables';
import { ucpMembers } from '../../support/snapshots/ucp';
import { upsunExport } from '../../support/snapshots/upsun';
import { vaultEntry, vaultSnapshot } from '../../support/snapshots/vault';
import { faulty, type Reader } from './reader';

type Chunks = AsyncIterable<Buffer> | Iterable<Buffer>;

/** A format has no time limit of its own: its source has. Slow input is valid input that comes a few bytes at a time. */
interface Format {
  name: string;
  usual: [count: number, of: string];
  expected: Omit<Reader['expected'], 'slow'>;
  valid(count: number): Promise<Buffer> | Buffer;
  endless(valid: Buffer): Chunks;
  oversized(valid: Buffer): Chunks;
  read(chunks: Chunks): Promise<unknown>;
}

function readerOf(format: Format): Reader {
  const [count, of] = format.usual;
  return {
    name: format.name,
    usual: `${count.toLocaleString('en')} ${of}`,
    expected: { ...format.expected, slow: /^read: intact/ },
    async prepare(trial) {
      const { fault, scale, draw } = trial;
      const valid = await format.valid(fault === undefined ? count * scale : 20);
      async function* chunks() {
        const isOwn = fault === 'endless' || fault === 'oversized';
        const input = isOwn
          ? format[fault](valid)
          : fault === 'slow'
            ? [valid]
            : faulty(valid, trial, 0);
        for await (const bytes of input) {
          for (let at = 0; at < bytes.length;)
            yield bytes.subarray(at, (at += fault === 'slow' ? draw.between(1, 7) : 1 << 16));
        }
      }
      return () => format.read(chunks()).then(() => 'intact');
    },
  };
}

const times = <T>(count: number, make: (at: number) => T): T[] =>
  Array.from({ length: count }, (_, at) => make(at));
const files = (count: number) =>
  times(count, (at) => ({ name: `./ucp-kv/${at}`, content: 'text' }));
const withoutEnd = (tar: Buffer): Buffer => tar.subarray(0, -1024);

function* forever(head: Buffer, filler: Buffer): Generator<Buffer> {
  yield head;
  const block = Buffer.alloc(filler.length * Math.ceil(2 ** 16 / filler.length), filler);
  for (;;) yield block;
}

const checkedBy = (open: () => SnapshotChecker) => async (chunks: Chunks) => {
  const checker = open();
  for await (const chunk of chunks) await checker.push(chunk);
  return checker.finish();
};

/** @param type flag of a tar header. A sparse file, "S", announces another block of its map. */
async function headerOf(type: string, size: number): Promise<Buffer> {
  const header = await tarHeader('file', size);
  header.write(type, 156);
  if (type === 'S') header[482] = 1;
  writeHeaderChecksum(header);
  return header;
}

/** Copies of one tar entry, each with its number in place of "NUMBER" in its path. */
function* numbered(tar: Buffer): Generator<Buffer> {
  const place = tar.indexOf('NUMBER');
  for (let at = 100_000; ; at++) {
    const entry = Buffer.from(withoutEnd(tar));
    entry.write(String(at), place);
    yield entry;
  }
}

/** @param padding spaces after its manifest */
function exportedImage(count: number, padding = 0): Promise<Buffer> {
  const layers = times(count, (at) => ({ name: `${at}/layer.tar`, content: 'layer' }));
  const manifest = [{ Config: 'config.json', Layers: layers.map(({ name }) => name) }];
  return tarWith([
    ...layers,
    { name: 'config.json', content: '{}' },
    { name: 'manifest.json', content: JSON.stringify(manifest) + ' '.repeat(padding) },
  ]);
}

const encryptor = createEncryptor({ s2kCount: 0 });
const passphrase = 'correct horse';
const drained = (stream: Readable) => stream.forEach(() => undefined);
const decrypted = async (chunks: Chunks) =>
  drained(await encryptor.decrypt(Readable.from(chunks), { passphrase }));
const MARKER = writePacket(Tag.marker, Buffer.from('PGP'));
const BEGIN = '-----BEGIN PGP MESSAGE-----\n';

async function encrypted(kilobytes: number): Promise<Buffer> {
  const plain = Readable.from([Buffer.alloc(kilobytes * 1000)]);
  const { stream } = await encryptor.encrypt(plain, { kind: 'passphrase', passphrase });
  return Buffer.concat((await stream.toArray()) as Buffer[]);
}

const jsonLine = (value: object) => `${JSON.stringify(value)}\n`;

function savedObjects(lines: readonly object[]): Buffer {
  const head = { format: SAVED_OBJECTS_MARK, version: 1, created: '2027-01-08T00:00:00Z' };
  return Buffer.concat([
    gzipSync(jsonLine(head), { level: 0 }),
    gzipSync(lines.map(jsonLine).join('')),
  ]);
}

const formats: Format[] = [
  {
    name: 'Consul snapshot',
    usual: [10_000, 'keys'],
    expected: {
      truncated: /^snapshot.truncated/,
      endless: /^snapshot.badGzip: .* contain nothing/,
      duplicated: /^snapshot.trailingData/,
      oversized: /^snapshot.tooLarge/,
    },
    valid: (count) => snapOf(stateBin(times(count, (at) => kv(`app/${at}`, 'value')))),
    endless: (valid) => forever(valid, gzipSync('')),
    async *oversized() {
      yield gzipSync(await tarHeader('meta.json', 2 ** 32));
    },
    read: checkedBy(() => new RaftChecker()),
  },
  {
    name: 'Nomad snapshot',
    usual: [10_000, 'jobs'],
    expected: {
      truncated: /^snapshot.truncated/,
      endless: /^snapshot.badGzip: .* contain nothing/,
      duplicated: /^snapshot.trailingData/,
      oversized: /^snapshot.tooLarge/,
    },
    valid: (count) =>
      nomadSnapshot(times(count, (at) => ({ type: 1, value: { ID: `job-${at}` } }))),
    endless: (valid) => forever(valid, gzipSync('')),
    async *oversized() {
      yield gzipSync(await tarHeader('meta.json', 2 ** 32));
    },
    read: checkedBy(() => nomadFormat.checker()),
  },
  {
    name: 'etcd snapshot',
    usual: [1000, 'pages'],
    expected: {
      truncated: /^snapshot.truncated/,
      endless: /^snapshot.badZip/,
      duplicated: /^snapshot.trailingData/,
      oversized: /^snapshot.truncated/,
    },
    valid: paddedEtcdSnapshot,
    endless: (valid) => forever(zipped(valid), Buffer.alloc(1000)),
    async *oversized() {
      yield withPageCount(await paddedEtcdSnapshot(0), 2 ** 40);
    },
    read: checkedBy(() => new EtcdChecker()),
  },
  {
    name: 'Vault snapshot',
    usual: [10_000, 'entries'],
    expected: {
      truncated: /^snapshot.truncated/,
      endless: /^snapshot.badGzip: .* contain nothing/,
      duplicated: /^snapshot.trailingData/,
      oversized: /^snapshot.tooLarge/,
    },
    valid: (count) => vaultSnapshot(times(count, (at) => vaultEntry(`logical/a/${at}`, 'value'))),
    endless: (valid) => forever(valid, gzipSync('')),
    async *oversized() {
      yield gzipSync(await tarHeader('SHA256SUMS.sealed', 2 ** 32));
    },
    read: checkedBy(() => new VaultChecker()),
  },
  {
    name: 'swarm backup',
    usual: [500, 'volumes'],
    expected: {
      truncated: /^snapshot.truncated/,
      endless: /^snapshot.tooLarge: The list of definitions/,
      duplicated: /^snapshot.trailingData/,
      oversized: /^snapshot.tooLarge/,
    },
    async valid(count) {
      const tar = await tarWith(files(2));
      return swarmArchive({
        volumes: times(count, (at) => ({ node: 'node1', name: `v${at}`, tar })),
      });
    },
    async *endless() {
      yield withoutEnd(
        await tarWith([{ name: 'manifest.json', content: JSON.stringify(manifestOf({})) }]),
      );
      yield* numbered(await tarWith([{ name: `stacks/${'x'.repeat(2000)}NUMBER.compose.yaml` }]));
    },
    async *oversized() {
      yield await tarHeader('manifest.json', 2 ** 32);
    },
    read: checkedBy(() => new SwarmChecker()),
  },
  {
    name: 'Kubernetes backup',
    usual: [2000, 'objects'],
    expected: {
      truncated: /^snapshot.truncated/,
      endless: /^snapshot.badGzip: .* contain nothing/,
      duplicated: /^snapshot.trailingData/,
      oversized: /^snapshot.tooLarge/,
    },
    valid: (count) => kubernetesArchive(times(count, (at) => objectOf('Pod', `shop/p${at}`))),
    endless: (valid) => forever(valid, gzipSync('')),
    async *oversized() {
      yield gzipSync(await tarHeader('kubernetes-backup.json', 2 ** 32));
    },
    read: checkedBy(() => new KubernetesChecker()),
  },
  {
    name: 'Upsun export',
    usual: [2000, 'files'],
    expected: {
      truncated: /^snapshot.truncated/,
      endless: /^snapshot.trailingData/,
      duplicated: /^snapshot.trailingData/,
      oversized: /^snapshot.tooLarge/,
    },
    valid: async (count) =>
      upsunExport({ tar: await tarWith(times(count, (at) => ({ name: `f${at}`, content: 'x' }))) }),
    endless: (valid) => forever(valid, Buffer.alloc(512)),
    async *oversized() {
      yield await tarHeader('upsun-export.json', 2 ** 32);
    },
    read: checkedBy(() => new ExportChecker()),
  },
  {
    name: 'safety backup of Consul’s objects',
    usual: [10_000, 'keys'],
    expected: {
      truncated: /^snapshot.truncated/,
      endless: /^snapshot.tooLarge/,
      duplicated: /^snapshot.badRecord/,
      oversized: /^snapshot.tooLarge/,
    },
    valid: (count) =>
      savedObjects([...times(count, (at) => ({ path: `kv/${at}` })), { objects: count }]),
    endless: () => forever(savedObjects([]), gzipSync(jsonLine({ path: `kv/${'x'.repeat(1e5)}` }))),
    oversized: () => forever(savedObjects([]), gzipSync(Buffer.alloc(1e6, 'x'))),
    read: checkedBy(() => new BackupChecker()),
  },
  {
    name: 'safety backup of tables',
    usual: [500, 'pieces'],
    expected: {
      truncated: /^snapshot.truncated/,
      endless: /^snapshot.trailingData/,
      duplicated: /^snapshot.trailingData/,
      oversized: /^snapshot.tooLarge/,
    },
    valid: (count) => savedTables(times(count, (at) => Buffer.from(`row ${at}`))),
    endless: (valid) => forever(valid, Buffer.alloc(512)),
    async *oversized() {
      yield await tarHeader('saved-tables.json', 2 ** 32);
    },
    read: checkedBy(() => tablesFormat.checker()),
  },
  {
    name: 'UCP backup',
    usual: [2000, 'files'],
    expected: {
      truncated: /^snapshot.(truncated|notUcp)/,
      endless: /^snapshot.trailingData/,
      duplicated: /^snapshot.trailingData/,
      oversized: /^snapshot.bomb: .* links whose paths/,
    },
    valid: (count) => tarWith([...ucpMembers(), ...files(count)]),
    endless: (valid) => forever(valid, Buffer.of(0)),
    async *oversized(valid) {
      yield withoutEnd(valid);
      const name = `./ucp-kv/${`${'x'.repeat(250)}/`.repeat(8)}NUMBER`;
      yield* numbered(await tarWith([{ name, type: 'symlink', linkname: 'x' }]));
    },
    read: checkedBy(() => new UcpChecker(allFormats)),
  },
  {
    name: 'Marathon export',
    usual: [1000, 'apps'],
    expected: {
      truncated: /^snapshot.(truncated|notMarathon)/,
      endless: /^snapshot.tooLarge: .* bytes/,
      duplicated: /^snapshot.badExport/,
      oversized: /^snapshot.tooLarge: .* values/,
    },
    valid(count) {
      const apps = times(count, (at) => ({ id: `/app${at}`, cpus: 1, env: { PORT: '80' } }));
      return Buffer.from(exportText({ id: '/', apps }, { takenAt: CREATED }));
    },
    endless: (valid) => forever(valid, Buffer.from(' ')),
    oversized: (valid) => [valid.subarray(0, -2), Buffer.from(`,"x":[${'{},'.repeat(1e7)}{}]}`)],
    read: checkedBy(() => new MarathonChecker(allFormats)),
  },
  {
    name: 'tar',
    usual: [2000, 'files'],
    expected: {
      truncated: /^snapshot.truncated/,
      endless: /^snapshot.badTar: .* more than 16 MiB/,
      duplicated: /^snapshot.trailingData/,
      oversized: /^snapshot.badTar: .* extended header/,
    },
    valid: (count) => tarWith(files(count)),
    async *endless() {
      yield* forever(await headerOf('S', 0), Buffer.of(1));
    },
    async *oversized() {
      yield await headerOf('x', 2 ** 32);
    },
    async read(chunks) {
      const reader = new TarReader(
        { entry: () => undefined },
        { what: 'The tar', allowTrailingZeros: true },
      );
      for await (const chunk of chunks) reader.push(chunk);
      reader.finish();
    },
  },
  {
    name: 'manifests in an exported image',
    usual: [2000, 'files'],
    expected: {
      // The check ends with the tar's end marker. Its caller notices a transfer that is cut.
      truncated: /^read/,
      endless: /names too many files/,
      duplicated: /^snapshot.trailingData/,
      oversized: /without all of its layers/,
    },
    valid: (count) => exportedImage(count),
    async *endless() {
      const layers = times(1000, (at) => ({ digest: `sha256:${at}` }));
      const content = JSON.stringify({ config: layers[0], layers });
      yield* forever(Buffer.alloc(0), withoutEnd(await tarWith([{ name: 'blob', content }])));
    },
    async *oversized() {
      yield await exportedImage(1, 4 << 20);
    },
    async read(chunks) {
      const check = new ExportCheck('app:1');
      for await (const chunk of chunks) check.push(chunk);
    },
  },
  {
    name: 'OpenPGP message',
    usual: [5000, 'kB'],
    expected: {
      truncated: /^openpgp.damaged/,
      endless: /^openpgp.damaged/,
      duplicated: /^openpgp.damaged: .* extra data/,
      oversized: /^openpgp.unsupported: .* more than 16 passphrases/,
    },
    valid: encrypted,
    endless: () => forever(MARKER, MARKER),
    oversized: (valid) => [
      ...times(900, () => writePassphrasePacket(Buffer.alloc(32), 'other', 0)),
      valid,
    ],
    read: decrypted,
  },
  {
    name: 'OpenPGP message as text',
    usual: [2000, 'kB'],
    expected: {
      truncated: /^openpgp.damaged/,
      endless: /^openpgp.damaged: .* other text/,
      duplicated: /^openpgp.damaged: A second/,
      oversized: /^openpgp.damaged: .* other text/,
    },
    async valid(count) {
      const lines = (await encrypted(count)).toString('base64').replace(/.{1,64}/g, '$&\n');
      return Buffer.from(`${BEGIN}\n${lines}-----END PGP MESSAGE-----\n`);
    },
    endless: (valid) => forever(valid, Buffer.from('Regards\n')),
    oversized: () => [Buffer.from(`${BEGIN}Comment: ${'x'.repeat(5 << 20)}`)],
    read: decrypted,
  },
  {
    name: 'packets inside an OpenPGP message',
    usual: [5000, 'kB'],
    expected: {
      truncated: /^openpgp.damaged/,
      endless: /^openpgp.damaged: .* no readable content/,
      // Packets after the content are skipped.
      duplicated: /^read/,
      oversized: /^openpgp.damaged: .* follow its content/,
    },
    valid: (count) => writePacket(Tag.literal, Buffer.concat([LITERAL_HEAD], count * 1000)),
    endless: () => forever(MARKER, MARKER),
    oversized: (valid) => [valid, Buffer.alloc(65 << 20)],
    read: (chunks) => drained(Readable.from(readContent(Readable.from(chunks)))),
  },
];

export const readers = formats.map(readerOf);
