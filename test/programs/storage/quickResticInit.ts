/**
 * Stands in for `restic init` in a local folder, and writes a key file that opens at once. restic spends seconds on
 * tuning scrypt to half a second for each later run, which would be most of a test's CPU time. The format is in restic's
 * doc/design.rst, "Repository Format" and "Keys, Encryption and MAC".
 */
import { createCipheriv, createHash, randomBytes, scryptSync } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import nacl from 'tweetnacl';

/** The package's types lack this part. */
const { lowlevel } = nacl as unknown as {
  lowlevel: { crypto_onetimeauth: (...args: (Buffer | number)[]) => void };
};

const BLOCK_BYTES = 16;
/** 32 bytes for AES, then `k` and `r` for the MAC. */
const KEY_BYTES = 64;
const LOWEST_COST = { N: 2, r: 1, p: 1 };
/** Any irreducible polynomial of degree 53 will do. */
const POLYNOMIAL = '3da3358b4dc173';

function poly1305Aes(key: Buffer, nonce: Buffer, bytes: Buffer): Buffer {
  const pad = createCipheriv('aes-128-ecb', key.subarray(32, 48), null).update(nonce);
  const mac = Buffer.alloc(BLOCK_BYTES);
  lowlevel.crypto_onetimeauth(
    mac,
    0,
    bytes,
    0,
    bytes.length,
    Buffer.concat([key.subarray(48), pad]),
  );
  return mac;
}

function seal(key: Buffer, value: object): Buffer {
  const nonce = randomBytes(BLOCK_BYTES);
  const cipher = createCipheriv('aes-256-ctr', key.subarray(0, 32), nonce);
  const encrypted = cipher.update(JSON.stringify(value));
  return Buffer.concat([nonce, encrypted, poly1305Aes(key, nonce, encrypted)]);
}

function keyFile(master: Buffer, password: string): string {
  const salt = randomBytes(64);
  const data = seal(scryptSync(password, salt, KEY_BYTES, LOWEST_COST), {
    encrypt: master.toString('base64', 0, 32),
    mac: { k: master.toString('base64', 32, 48), r: master.toString('base64', 48) },
  });
  return JSON.stringify({
    created: new Date(),
    kdf: 'scrypt',
    ...LOWEST_COST,
    salt: salt.toString('base64'),
    data: data.toString('base64'),
  });
}

const { RESTIC_REPOSITORY = '', RESTIC_PASSWORD = '' } = process.env;
const repository = RESTIC_REPOSITORY.replace(/^local:/, '');
// The 256 folders below `data` are made on demand. Empty ones would only slow down each listing.
for (const name of ['index', 'keys', 'locks', 'snapshots', 'data']) {
  mkdirSync(join(repository, name), { recursive: true, mode: 0o700 });
}

const master = randomBytes(KEY_BYTES);
const config = { version: 2, id: randomBytes(32).toString('hex'), chunker_polynomial: POLYNOMIAL };
const key = keyFile(master, RESTIC_PASSWORD);
const newFile = { flag: 'wx', mode: 0o400 };
writeFileSync(join(repository, 'config'), seal(master, config), newFile);
writeFileSync(
  join(repository, 'keys', createHash('sha256').update(key).digest('hex')),
  key,
  newFile,
);
