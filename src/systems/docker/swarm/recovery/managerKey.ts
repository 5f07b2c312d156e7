import { createPrivateKey, randomUUID } from 'node:crypto';
import { Readable } from 'node:stream';
import { pack, type Pack } from 'tar-stream';
import { createdSchema } from '../../engine/apiSchemas';
import { callEngine, type EngineCall } from '../../engine/callEngine';
import type { DockerEngine } from '../../engine/engine';
import { readFirstTarFile } from '../../engine/readFirstFile';
import { recoveryErrors } from './run';

/** A key file has a few hundred bytes. */
const MAX_BYTES = 64 << 10;
const KEY_FILE = 'swarm-node.key';
const LOCKED_COPY_FILE = 'swarm-node.key.locked';
const MOUNT = '/certificates';

/** The key file of a manager, accessed through its engine. */
interface ManagerKeyFile {
  read(): Promise<string>;
  /** Replaces the file, and keeps the previous one as `swarm-node.key.locked`. */
  replace(replacement: string, previous: string): Promise<void>;
}

/**
 * Runs work with access to a manager's key file, through an empty image and a container that is never started. Both are
 * removed afterwards.
 *
 * @param root the engine's data root, from `/info`
 * @throws `recovery.keyNotSeen` if the engine does not return the file
 */
export async function withKeyFile<T>(
  engine: DockerEngine,
  root: string,
  signal: AbortSignal,
  run: (file: ManagerKeyFile) => Promise<T>,
): Promise<T> {
  const image = `cluster-backup-recovery:${randomUUID()}`;
  const [repo, tag] = image.split(':');
  const undo: (() => Promise<unknown>)[] = [];
  // Uses its own signal, so that the cleanup also runs after a cancellation.
  const remove = (call: EngineCall) => () =>
    callEngine(engine, call, {
      purpose: 'remove what was made to read the key',
      signal: AbortSignal.timeout(30_000),
    });
  const access = async (): Promise<ManagerKeyFile> => {
    undo.push(remove((docker) => docker.getImage(image).remove({ force: true })));
    await engine.send('/images/create', tarOf({ name: 'empty', type: 'directory' }), {
      method: 'POST',
      query: { fromSrc: '-', repo, tag },
      headers: { 'content-type': 'application/x-tar' },
      purpose: 'make an empty image',
      signal,
    });
    const { Id: id } = await callEngine(
      engine,
      (docker) =>
        docker.createContainer({
          Image: image,
          Cmd: ['/none'],
          NetworkDisabled: true,
          HostConfig: {
            NetworkMode: 'none',
            // Not the short form of a bind, which would create a missing folder.
            Mounts: [{ Type: 'bind', Source: `${root}/swarm/certificates`, Target: MOUNT }],
          },
        }),
      { purpose: 'open the folder of its certificates', signal },
      createdSchema,
    );
    undo.push(remove((docker) => docker.getContainer(id).remove({ force: true })));
    const archive = `/containers/${id}/archive`;
    const write = (name: string, content: string) => {
      const tar = tarOf({ name, mode: 0o600, uid: 0, gid: 0, mtime: new Date() }, content);
      return engine.send(archive, tar, {
        query: { path: MOUNT },
        purpose: 'replace its key',
        signal,
      });
    };
    return {
      async read() {
        const reply = await engine.stream(archive, {
          query: { path: `${MOUNT}/${KEY_FILE}` },
          purpose: 'read its key',
          signal,
        });
        const file = await readFirstTarFile(reply.body, MAX_BYTES);
        if (file === undefined) throw new Error('The engine gave no file of a sensible size.');
        return file.bytes.toString('utf8');
      },
      async replace(replacement, previous) {
        await write(LOCKED_COPY_FILE, previous);
        await write(KEY_FILE, replacement);
      },
    };
  };
  try {
    let file: ManagerKeyFile;
    try {
      file = await access();
      await file.read();
    } catch (cause) {
      signal.throwIfAborted();
      throw recoveryErrors.keyNotSeen({
        message: `The engine at ${engine.where} does not give the key file of its manager, so it can't be seen whether autolock is on.`,
        cause,
      });
    }
    return await run(file);
  } finally {
    for (const step of undo.reverse()) await step().catch(() => undefined);
  }
}

function tarOf(header: Parameters<Pack['entry']>[0], content = ''): Readable {
  const tar = pack();
  tar.entry(header, content);
  tar.finalize();
  return Readable.from(tar);
}

/*
 * A manager's `certificates/swarm-node.key` is the node's TLS key as PEM, with the key of its Raft log in the headers.
 * With autolock, both are encrypted with the unlock key (the KEK): the TLS key as PKCS#8, the header as a protobuf
 * `MaybeEncryptedRecord` with NaCl's secretbox. Follows moby/swarmkit ca/keyreadwriter.go, manager/dek.go and
 * manager/encryption.
 */

const PEM = /-----BEGIN ([A-Z0-9 ]+)-----\r?\n([\s\S]+?)\r?\n-----END \1-----/;
const ENCRYPTED = 'ENCRYPTED PRIVATE KEY';
const RAFT_KEYS = new Set(['raft-dek', 'raft-dek-pending']);
const SECRETBOX = 1;

/** Whether a manager's key file is encrypted, which means that autolock is on. */
export function isLockedKey(text: string): boolean {
  const pem = PEM.exec(text);
  if (pem === null) throw badKeyFileError('it holds no PEM block');
  return pem[1] === ENCRYPTED || (pem[2] ?? '').includes('Proc-Type: 4,ENCRYPTED');
}

/**
 * Returns the key file without autolock, so that the engine can start and form a new cluster without the unlock key.
 *
 * @param text the encrypted key file
 * @param unlockKey `SWMKEY-1-…`
 * @throws `recovery.wrongUnlockKey`, `recovery.badKeyFile`
 */
export async function decryptManagerKey(text: string, unlockKey: string): Promise<string> {
  const kek = parseUnlockKey(unlockKey);
  const pem = PEM.exec(text);
  if (pem === null) throw badKeyFileError('it holds no PEM block');
  if (pem[1] !== ENCRYPTED) throw badKeyFileError(`it is a "${pem[1] ?? ''}", not a PKCS#8 key`);
  const lines = (pem[2] ?? '').split(/\r?\n/).filter((line) => line !== '');
  const headers = lines.flatMap((line) => {
    const header = /^([\w-]+): (.*)$/.exec(line);
    return header === null ? [] : [[header[1] ?? '', header[2] ?? ''] as const];
  });
  const body = lines.filter((line) => !line.includes(':')).join('');
  let key: Buffer;
  try {
    key = createPrivateKey({
      key: Buffer.from(body, 'base64'),
      format: 'der',
      type: 'pkcs8',
      passphrase: kek,
    }).export({ format: 'der', type: 'pkcs8' });
  } catch (cause) {
    throw recoveryErrors.wrongUnlockKey({
      message: 'The unlock key does not open this manager’s key.',
      cause,
    });
  }
  const opened: string[] = [];
  for (const [name, value] of headers) {
    // A manager stops if the swarm has another key for the same version (swarmkit, manager/deks.go, `compareKEKs`).
    if (name === 'kek-version') opened.push(`${name}: 0`);
    else opened.push(`${name}: ${RAFT_KEYS.has(name) ? await decryptHeader(value, kek) : value}`);
  }
  const base64 = key.toString('base64').replace(/.{64}(?=.)/g, '$&\n');
  const block = [...opened, ...(opened.length > 0 ? [''] : []), base64].join('\n');
  return `-----BEGIN PRIVATE KEY-----\n${block}\n-----END PRIVATE KEY-----\n`;
}

function parseUnlockKey(text: string): Buffer {
  const found = /^SWMKEY-1-([A-Za-z0-9+/]{43})=?$/.exec(text.trim());
  if (found === null) {
    throw recoveryErrors.wrongUnlockKey({ message: 'This is not a valid unlock key.' });
  }
  return Buffer.from(found[1] ?? '', 'base64');
}

async function decryptHeader(value: string, kek: Buffer): Promise<string> {
  const record = parseRecord(Buffer.from(value, 'base64'));
  if (record.algorithm === 0) return value;
  if (record.algorithm !== SECRETBOX || record.nonce.length !== 24) {
    throw badKeyFileError(
      `its Raft key is encrypted by algorithm ${record.algorithm}, which is not known`,
    );
  }
  const { secretbox } = await import('../../engine/tweetnacl');
  const plain = secretbox.open(record.data, record.nonce, kek);
  if (!plain) {
    throw recoveryErrors.wrongUnlockKey({
      message: 'The unlock key does not open the key of this manager’s Raft log.',
    });
  }
  // Writes only field 2, the data. Without an algorithm, the record counts as unencrypted.
  return Buffer.concat([Buffer.from([0x12, plain.length]), plain]).toString('base64');
}

interface EncryptedRecord {
  algorithm: number;
  data: Buffer;
  nonce: Buffer;
}

/** Parses a `MaybeEncryptedRecord`, a protobuf message with a few short fields. */
function parseRecord(bytes: Buffer): EncryptedRecord {
  const record: EncryptedRecord = { algorithm: 0, data: Buffer.alloc(0), nonce: Buffer.alloc(0) };
  for (let at = 0; at < bytes.length;) {
    const tag = bytes[at++] ?? 0;
    // Lengths and numbers here are below 128: one byte each.
    const value = bytes[at++] ?? 0x80;
    if (value > 0x7f) throw badKeyFileError('its Raft key has a form that is not known');
    if (tag === 0x08) record.algorithm = value;
    else if (tag === 0x12 || tag === 0x1a) {
      const content = bytes.subarray(at, at + value);
      if (content.length !== value) throw badKeyFileError('its Raft key is cut short');
      if (tag === 0x12) record.data = content;
      else record.nonce = content;
      at += value;
    } else throw badKeyFileError('its Raft key has a form that is not known');
  }
  return record;
}

function badKeyFileError(reason: string): Error {
  return recoveryErrors.badKeyFile({ message: `The manager’s key file can’t be read: ${reason}.` });
}
