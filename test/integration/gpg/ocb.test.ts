import assert from 'node:assert/strict';
import crypto, { randomBytes } from 'node:crypto';
import { mkdir, mkdtemp, readdir, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { ByteSource } from '../../../src/openpgp/byteSource';
import { readMessageHead } from '../../../src/openpgp/messageHead';
import { hasGpgOcb } from '../../../src/openpgp/ocbWithGpg';
import { Tag, writePacket } from '../../../src/openpgp/packets';
import { ensureNewerGpg } from '../../programs/tools/newerGpg';
import {
  codeOf,
  decryptBytes,
  encryptor,
  passphrase,
  readAll,
  streamOf,
} from '../../unit/openpgp/fixtures';
import { startPrograms, type Programs } from './programs';

/** Four bytes of settings, and the nonce. */
const HEAD_BYTES = 19;
const TAG_BYTES = 16;

describe('A file that gpg 2.4 encrypted with OCB', function () {
  this.timeout(120_000);
  const { getCiphers } = crypto;
  const { env } = process;
  let folder: string;
  let programs: Programs;
  let newerGpg: string;

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'ocb-'));
    programs = await startPrograms(folder, passphrase);
    newerGpg = (await ensureNewerGpg()).gpg;
    await mkdir(programs.path('home'));
  });

  afterEach(() => {
    crypto.getCiphers = getCiphers;
    process.env = env;
  });

  after(async () => {
    await programs.stop();
    await rm(folder, { recursive: true, force: true });
  });

  async function encrypt(plain: Buffer, ...options: string[]) {
    await programs.write('plain', plain);
    await programs.newerGpg(
      '--force-ocb',
      ...options,
      '--output',
      'theirs',
      '--symmetric',
      'plain',
    );
    return programs.read('theirs');
  }

  /** As in desktop VS Code. */
  function hideOcb(PATH: string) {
    crypto.getCiphers = () => getCiphers().filter((name) => !name.endsWith('-ocb'));
    process.env = { PATH, HOME: programs.path('home') };
  }

  const ways = {
    Node: () => undefined,
    'gpg 2.2': () => hideOcb(env['PATH'] ?? ''),
    'gpg 2.4': () => hideOcb(dirname(newerGpg) + delimiter + env['PATH']),
    'openpgp.js': () => hideOcb(folder),
  };

  for (const [way, use] of Object.entries(ways)) {
    // The library is too slow for more.
    const [size, chunkBits] = way === 'openpgp.js' ? [20_000, 12] : [(5 << 20) + 100, 20];

    it(`opens with ${way}, compressed or not, wherever its last chunk ends`, async () => {
      const files = [];
      // The header of the content has 13 bytes, so 51 bytes fill a chunk.
      for (const plain of [0, 50, 51, 52, 1000].map((length) => randomBytes(length)))
        files.push({ plain, file: await encrypt(plain, '-z', '0', '--chunk-size', '6') });
      const plain = Buffer.from(randomBytes(size / 2).toString('hex'));
      files.push({ plain, file: await encrypt(plain) });
      use();
      assert.equal(await hasGpgOcb(), way !== 'openpgp.js');
      for (const { plain, file } of files) assert.ok(plain.equals(await decryptBytes(file)));
      assert.deepEqual(await readdir(programs.path('home')), []);
    });

    it(`gives no byte of a changed, moved or cut chunk with ${way}`, async () => {
      const plain = randomBytes(size);
      const file = await encrypt(plain, '-z', '0', '--chunk-size', String(chunkBits));
      const { forPassphrases, data } = await readMessageHead(new ByteSource(streamOf(file)));
      const body = await readAll(data?.body ?? assert.fail());
      const start = (chunk: number) => HEAD_BYTES + chunk * (2 ** chunkBits + TAG_BYTES);
      const chunks = (from: number, to = Infinity) => body.subarray(start(from), start(to));
      const before = (chunk: number) => body.subarray(0, start(chunk));
      const flipped = (at: number) => Buffer.from(body).fill(body.readUInt8(at) ^ 1, at, at + 1);
      const last = Math.floor(size / 2 ** chunkBits);
      // Each with its number of intact chunks.
      const damages: Record<string, [number, ...Buffer[]]> = {
        'changed nonce': [0, flipped(5)],
        'changed chunk': [2, flipped(start(2) + 9)],
        'changed tag': [2, flipped(start(3) - 1)],
        'changed last chunk': [last, flipped(start(last) + 9)],
        'changed last tag': [last + 1, flipped(body.length - 1)],
        'swapped chunks': [2, before(2), chunks(3, 4), chunks(2, 3), chunks(4)],
        'missing chunk': [2, before(2), chunks(3)],
        'missing last chunks': [3, before(3), body.subarray(-TAG_BYTES)],
        'cut after a chunk': [3, before(3)],
        'cut in a chunk': [3, body.subarray(0, start(3) + 1000)],
        'missing last tag': [last + 1, body.subarray(0, -TAG_BYTES)],
        'no chunk': [0, before(0)],
      };
      use();
      for (const [damage, [intact, ...parts]] of Object.entries(damages)) {
        const message = Buffer.concat([
          ...forPassphrases.map((one) => writePacket(Tag.passphraseSession, one)),
          writePacket(Tag.aeadProtected, Buffer.concat(parts)),
        ]);
        const content = await encryptor.decrypt(streamOf(message), { passphrase });
        const given: Buffer[] = [];
        const reading = content.forEach((part: Buffer) => void given.push(part));
        assert.equal(await reading.catch(codeOf), 'openpgp.damaged', damage);
        const all = Buffer.concat(given);
        assert.ok(all.length <= intact * 2 ** chunkBits, damage);
        assert.ok(all.equals(plain.subarray(0, all.length)), damage);
      }
    });

    it(`is not called damaged if the disk fails, with ${way}`, async () => {
      const file = await encrypt(randomBytes(size));
      use();
      const failure = new Error('EIO');
      function* failing() {
        yield file.subarray(0, -100);
        throw failure;
      }
      const content = await encryptor.decrypt(Readable.from(failing()), { passphrase });
      await assert.rejects(readAll(content), (error) => error === failure);
    });
  }

  it('opens if the gpg on the PATH does not decrypt', async () => {
    const file = await encrypt(Buffer.from('text'));
    await mkdir(programs.path('bin'));
    await symlink('/bin/true', programs.path('bin/gpg'));
    hideOcb(programs.path('bin'));
    assert.equal(String(await decryptBytes(file)), 'text');
  });
});
