import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as openpgp from 'openpgp';
import type { DecryptionSecrets, EncryptionRequest } from '../../../src/core/ports';
import { codeOf, decryptBytes, encryptor, passphrase, streamOf } from '../../unit/openpgp/fixtures';
import { startPrograms, type Programs } from './programs';

/** The signing and the encryption algorithm of each kind of key. */
const kinds = {
  rsa: ['rsa2048', 'rsa2048'],
  curve25519: ['ed25519', 'cv25519'],
  nist: ['nistp256', 'nistp384'],
  brainpool: ['brainpoolP256r1', 'brainpoolP256r1'],
  bitcoin: ['ed25519', 'secp256k1'],
} as const;
type Kind = keyof typeof kinds;
/** The kinds of keys that we can encrypt for. */
const toWriteFor: readonly string[] = ['rsa', 'curve25519', 'nist', 'brainpool'] satisfies Kind[];

describe('Other OpenPGP programs', function () {
  this.timeout(180_000);
  const plain = randomBytes(70_000);
  let folder: string;
  let programs: Programs;

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'pgp-'));
    programs = await startPrograms(folder, passphrase);
    await programs.write('plain', plain);
    for (const [kind, [primary, sub]] of Object.entries(kinds)) {
      const user = mailOf(kind);
      await programs.gpg('--quick-gen-key', user, primary, 'sign', '1y');
      const listing = await programs.gpg('--list-keys', '--with-colons', user);
      const fingerprint = /^fpr:+([0-9A-F]{40}):/m.exec(listing)?.[1] ?? '';
      await programs.gpg('--quick-add-key', fingerprint, sub, 'encr', '1y');
      await programs.gpg('--output', `${kind}.pub`, '--export', user);
      await programs.gpg('--output', `${kind}.sec`, '--export-secret-keys', user);
      if (toWriteFor.includes(kind)) await programs.newerGpg('--import', `${kind}.sec`);
    }
  });

  after(async () => {
    await programs.stop();
    await rm(folder, { recursive: true, force: true, maxRetries: 5, retryDelay: 100 });
  });

  const mailOf = (kind: string) => `${kind}@example.org`;
  const keyFile = async (name: string) => ({ path: name, bytes: await programs.read(name) });
  const secret = async (name: string) => ({
    privateKeys: [await keyFile(name)],
    keyPassphrase: passphrase,
  });

  async function encryptWithOurs(
    request: Exclude<EncryptionRequest, { kind: 'none' }>,
  ): Promise<string> {
    const { stream } = await encryptor.encrypt(streamOf(plain), request);
    const chunks = await stream.toArray();
    return programs.write('ours.gpg', Buffer.concat(chunks as Buffer[]));
  }

  async function assertDecrypts(name: string, secrets: DecryptionSecrets): Promise<void> {
    assert.ok((await decryptBytes(await programs.read(name), secrets)).equals(plain), name);
  }

  async function gives(program: keyof Programs & ('gpg' | 'newerGpg' | 'sq'), ...args: string[]) {
    await programs[program](...args);
    assert.ok((await programs.read('out')).equals(plain), program);
  }

  describe('decrypt what we encrypt', () => {
    it('with a passphrase', async () => {
      const file = await encryptWithOurs({ kind: 'passphrase', passphrase });
      await gives('gpg', '--output', 'out', '--decrypt', file);
      await gives('newerGpg', '--output', 'out', '--decrypt', file);
      await gives('sq', '--password-file', 'pass', 'decrypt', '--output', 'out', file);
    });

    for (const kind of toWriteFor) {
      it(`for a key: ${kind}`, async () => {
        const file = await encryptWithOurs({
          kind: 'openpgp',
          publicKeys: [await keyFile(`${kind}.pub`)],
        });
        await gives('gpg', '--output', 'out', '--decrypt', file);
        await gives('newerGpg', '--output', 'out', '--decrypt', file);
        const withKey = ['--password-file', 'pass', 'decrypt', '--recipient-file', `${kind}.sec`];
        // Debian's build of Sequoia lacks these curves.
        if (kind === 'brainpool') return;
        await gives('sq', ...withKey, '--output', 'out', file);
      });
    }

    it('except gpg for keys that it does not support, which causes a warning', async () => {
      await programs.sq(
        'key',
        'generate',
        '--own-key',
        '--profile',
        'rfc9580',
        '--without-password',
        '--userid',
        'new',
        '--output',
        'new.sec',
        '--rev-cert',
        'new.rev',
      );
      const armoredKey = (await programs.read('new.sec')).toString();
      const publicKey = (await openpgp.readKey({ armoredKey })).toPublic().armor();
      const request = { kind: 'openpgp' as const, publicKeys: [publicKey] };
      const [warning] = (await encryptor.warnings?.(request)) ?? [];
      assert.equal(warning?.code, 'openpgp.notForGpg');
      const file = await encryptWithOurs(request);
      await gives('sq', 'decrypt', '--recipient-file', 'new.sec', '--output', 'out', file);
      await assert.rejects(programs.newerGpg('--output', 'out', '--decrypt', file));
      await assertDecrypts('ours.gpg', await secret('new.sec'));
    });
  });

  describe('encrypt files that we decrypt', () => {
    const ways: Record<string, ['gpg' | 'newerGpg', ...string[]]> = {
      'gpg 2.2, 3DES': ['gpg', '--cipher-algo', '3DES'],
      'gpg 2.4, OCB': ['newerGpg', '--force-ocb'],
      'gpg 2.4, OCB in small chunks': ['newerGpg', '--force-ocb', '--chunk-size', '10'],
    };
    for (const [way, [program, ...options]] of Object.entries(ways)) {
      it(way, async () => {
        const encrypt = [...options, '--output', 'theirs'];
        await programs[program](...encrypt, '--recipient', mailOf('rsa'), '--encrypt', 'plain');
        await assertDecrypts('theirs', await secret('rsa.sec'));
        await programs[program](...encrypt, '--symmetric', 'plain');
        await assertDecrypts('theirs', { passphrase });
        const theirs = await programs.read('theirs');
        const wrong = decryptBytes(theirs, { passphrase: 'wrong' });
        await assert.rejects(wrong, { code: 'openpgp.wrongPassphrase' });
        // As gpg does, which calls both "manipulated".
        for (const more of [theirs, Buffer.from('garbage')]) {
          const behind = decryptBytes(Buffer.concat([theirs, more]), { passphrase });
          await assert.rejects(behind, { code: 'openpgp.damaged' });
        }
      });
    }

    it('gpg 2.4, OCB, signed and compressed', async () => {
      const sign = ['--local-user', mailOf('rsa'), '--sign', '--compress-algo', 'zlib'];
      const encrypt = ['--force-ocb', '--recipient', mailOf('rsa'), '--encrypt'];
      await programs.newerGpg('--output', 'theirs', ...sign, ...encrypt, 'plain');
      await assertDecrypts('theirs', await secret('rsa.sec'));
    });

    it('with Sequoia, for a key and with a passphrase', async () => {
      const encrypt = ['encrypt', '--without-signature', '--output', 'theirs'];
      await programs.sq(...encrypt, '--for-file', 'curve25519.pub', 'plain');
      await assertDecrypts('theirs', await secret('curve25519.sec'));
      await programs.sq(...encrypt, '--with-password-file', 'pass', 'plain');
      await assertDecrypts('theirs', { passphrase });
    });

    for (const kind of ['nist', 'brainpool', 'bitcoin'] as const) {
      it(`for a key of the curve ${kinds[kind][1]}`, async () => {
        await programs.gpg('--output', 'theirs', '--recipient', mailOf(kind), '--encrypt', 'plain');
        await assertDecrypts('theirs', await secret(`${kind}.sec`));
        if (toWriteFor.includes(kind)) return;
        const publicKeys = [await keyFile(`${kind}.pub`)];
        const named = { code: 'openpgp.badKey', message: /\.pub uses the curve secp256k1/ };
        await assert.rejects(encryptWithOurs({ kind: 'openpgp', publicKeys }), named);
      });
    }

    it('except with an unsupported cipher, which the error names', async () => {
      for (const [cipher, name] of Object.entries({
        TWOFISH: /Twofish/,
        CAMELLIA256: /Camellia/,
      })) {
        const encrypt = ['--cipher-algo', cipher, '--output', 'theirs'];
        await programs.gpg(...encrypt, '--recipient', mailOf('rsa'), '--encrypt', 'plain');
        const named = { code: 'openpgp.unsupported', message: name };
        await assert.rejects(assertDecrypts('theirs', await secret('rsa.sec')), named);
        await programs.gpg(...encrypt, '--symmetric', 'plain');
        if (cipher === 'TWOFISH')
          await assert.rejects(assertDecrypts('theirs', { passphrase }), named);
        else await assertDecrypts('theirs', { passphrase });
      }
    });

    it('in ASCII armour with trailing text, but not with a second message', async () => {
      await programs.gpg('--armor', '--output', 'theirs', '--symmetric', 'plain');
      const theirs = (await programs.read('theirs')).toString();
      await programs.write('theirs', `${theirs}\n-- \nBob\n`);
      await assertDecrypts('theirs', { passphrase });
      await programs.write('theirs', theirs + theirs);
      await assert.rejects(assertDecrypts('theirs', { passphrase }), { code: 'openpgp.damaged' });
    });

    it('with private keys in the forms that gpg exports', async () => {
      const encrypt = ['--output', 'theirs', '--recipient', mailOf('rsa')];
      await programs.gpg(...encrypt, '--symmetric', '--encrypt', 'plain');
      await assertDecrypts('theirs', { passphrase });
      await programs.gpg('--output', 'sub.sec', '--export-secret-subkeys', mailOf('rsa'));
      await assertDecrypts('theirs', await secret('sub.sec'));
      // Two keys in a file, each with a passphrase of its own.
      for (const name of ['one', 'two']) {
        const own = ['--passphrase-file', await programs.write('own', `${name}'s`)];
        await programs.gpg(...own, '--quick-gen-key', mailOf(name), 'rsa2048', 'encr,sign');
        await programs.gpg(...own, '--output', `${name}.sec`, '--export-secret-keys', mailOf(name));
      }
      const recipients = ['one', 'two'].flatMap((name) => ['--recipient', mailOf(name)]);
      await programs.gpg('--output', 'theirs', ...recipients, '--encrypt', 'plain');
      const both = [await programs.read('one.sec'), await programs.read('two.sec')];
      const privateKeys = [{ path: 'both.sec', bytes: Buffer.concat(both) }];
      for (const name of ['one', 'two']) {
        await assertDecrypts('theirs', { privateKeys, keyPassphrase: `${name}'s` });
      }
      const code = await assertDecrypts('theirs', { privateKeys, keyPassphrase: 'x' }).catch(
        codeOf,
      );
      assert.equal(code, 'openpgp.wrongPassphrase');
    });
  });
});
