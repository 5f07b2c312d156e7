import type { Key, SecretKeyPacket, SecretSubkeyPacket } from 'openpgp';
import {
  coreErrors,
  isClusterBackupError,
  messageOf,
  type ClusterBackupError,
} from '../core/errors';
import type { DecryptionSecrets, KeySource } from '../core/ports';
import { openpgpErrors } from './errors';
import { hexKeyId, readKeys } from './keyFiles';
import type { SessionKey } from './protectedData';
import type { MessageHead } from './messageHead';

type SecretPacket = SecretKeyPacket | SecretSubkeyPacket;

/** A session key packet of the message, and the private (sub)key that it names. */
interface KeyCandidate {
  body: Buffer;
  packet: SecretPacket;
  name: string;
  key: Key;
}

/**
 * Decrypts the session key with the private keys. As in gpg, only the (sub)keys that the message names are unlocked:
 * the others may be on a card, have another passphrase or have expired.
 *
 * @throws `core.needsKey`, `core.needsPassphrase`, `openpgp.wrongPassphrase`, `openpgp.badPrivateKey`,
 *   `openpgp.unsupported`, `openpgp.damaged`
 */
export async function sessionKeyFromPrivateKeys(
  { forKeys }: MessageHead,
  { privateKeys = [], keyPassphrase }: DecryptionSecrets,
): Promise<SessionKey & { owner: Key }> {
  let problem: ClusterBackupError | undefined;
  for (const candidate of await findKeyCandidates(forKeys, privateKeys)) {
    try {
      await unlockPrivateKey(candidate, keyPassphrase);
      return { ...(await decryptSessionKey(candidate)), owner: candidate.key };
    } catch (error) {
      if (!isClusterBackupError(error)) throw error;
      problem ??= error;
    }
  }
  throw problem ?? needsKeyError(forKeys.map(({ keyId }) => keyId));
}

/** @param keyIds the message's recipients */
export function needsKeyError(keyIds: readonly string[]) {
  const message = `The backup is encrypted for ${keyIds.join(', ')}, but no matching private key was given.`;
  return coreErrors.needsKey({ message });
}

async function findKeyCandidates(
  forKeys: MessageHead['forKeys'],
  sources: readonly KeySource[],
): Promise<KeyCandidate[]> {
  const read = sources.map((source) => readKeys(source, openpgpErrors.badPrivateKey));
  const keys = (await Promise.all(read)).flat();
  return keys.flatMap(({ key, name }) => {
    if (!key.isPrivate()) {
      throw openpgpErrors.badPrivateKey({ message: `The key ${name} is a public key.` });
    }
    return key.getKeys().flatMap((one) =>
      forKeys
        // An ID of zeros hides the recipient, so any key may fit.
        .filter(({ keyId }) => keyId === hexKeyId(one) || /^0+$/.test(keyId))
        .map(({ body }) => ({ body, packet: one.keyPacket as SecretPacket, name, key })),
    );
  });
}

async function unlockPrivateKey(
  { packet, name }: KeyCandidate,
  passphrase: string | undefined,
): Promise<void> {
  if (packet.isDecrypted()) return;
  if (packet.isMissingSecretKeyMaterial()) throw missingKeyMaterialError(packet, name);
  if (passphrase === undefined || passphrase === '') {
    throw coreErrors.needsPassphrase({
      message: `The private key ${name} is protected by a passphrase.`,
      next: 'Enter the passphrase of the private key.',
    });
  }
  try {
    await packet.decrypt(passphrase);
    await packet.validate();
  } catch (cause) {
    const reason = messageOf(cause);
    if (/^Incorrect key passphrase/.test(reason)) {
      throw openpgpErrors.wrongPassphrase({
        message: `The passphrase does not open the private key ${name}.`,
        cause,
      });
    }
    throw openpgpErrors.unsupported({
      message: `The private key ${name} can't be opened: ${reason}.`,
      cause,
    });
  }
}

/** gpg marks omitted key material with "GNU" and a number: 1 if it is stored elsewhere, 2 if it is on a card. */
function missingKeyMaterialError(packet: SecretPacket, name: string) {
  const bytes = Buffer.from(packet.write());
  if (bytes.includes('GNU\x02')) {
    return openpgpErrors.unsupported({
      message: `The private key ${name} is on a smart card, not in the file.`,
    });
  }
  return packet.isDummy()
    ? openpgpErrors.badPrivateKey({
        message: `The private key ${name} is not in the file: it was exported without its secret part.`,
      })
    : openpgpErrors.unsupported({
        message: `The private key ${name} is protected by an unknown method.`,
      });
}

async function decryptSessionKey({ body, packet, name }: KeyCandidate): Promise<SessionKey> {
  const { PublicKeyEncryptedSessionKeyPacket } = await import('openpgp');
  // The library's types omit these members.
  const session = new PublicKeyEncryptedSessionKeyPacket() as unknown as {
    read(bytes: Uint8Array): void;
    decrypt(key: SecretPacket): Promise<void>;
    sessionKey: Uint8Array;
    sessionKeyAlgorithm: number | null;
  };
  const bytes = Uint8Array.from(body);
  // Version 2, from the 1990s, has the same layout.
  if (bytes[0] === 2) bytes[0] = 3;
  try {
    session.read(bytes);
    await session.decrypt(packet);
  } catch (cause) {
    // openpgp.js throws this for an unknown cipher, if everything else is right.
    if (cause instanceof Error && /enum value/i.test(cause.message)) {
      throw openpgpErrors.unsupported({
        message:
          'The backup is encrypted with Camellia or another cipher that is not supported for private keys.',
        cause,
      });
    }
    throw openpgpErrors.damaged({
      message: `The encrypted file is damaged: the private key ${name} should open it, but does not.`,
      cause,
    });
  }
  return { cipher: session.sessionKeyAlgorithm ?? 0, data: session.sessionKey };
}
