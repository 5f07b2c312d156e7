import type { Readable } from 'node:stream';

/** A key file, armoured or binary (gpg's default). It may contain several keys. */
export interface KeyFile {
  /** Its path, for messages. */
  path: string;
  bytes: Uint8Array;
}

/** An armoured key as text, or a file. */
export type KeySource = string | KeyFile;

export type EncryptionRequest =
  | { kind: 'none' }
  | { kind: 'passphrase'; passphrase: string }
  | {
      kind: 'openpgp';
      /** Expired keys are skipped, as long as one key is valid. */
      publicKeys: KeySource[];
      /** Uses expired keys if none is valid, so that a restore does not wait for new keys. */
      evenExpired?: boolean;
    };

export interface DecryptionSecrets {
  passphrase?: string;
  /** Previous passphrases, which are tried if `passphrase` does not work. */
  previousPassphrases?: string[];
  /** Private keys, and the passphrase that opens them. */
  privateKeys?: KeySource[];
  keyPassphrase?: string;
}

/** A current or upcoming problem with the keys that backups are encrypted for. */
export interface EncryptionWarning {
  code: string;
  /** Which key, of which file, and since when: a whole sentence. */
  message: string;
  /** What it means for the backups, and what to do. */
  next: string;
}

/** Bytes that can be read at any position. */
export interface SeekableBytes {
  size: number;
  /** The range must lie within `size`. */
  read(at: number, length: number): Promise<Buffer>;
}

export interface Encryptor {
  /** A stream of the encrypted message, and the key ids it is for. */
  encrypt(
    plain: Readable,
    request: Exclude<EncryptionRequest, { kind: 'none' }>,
  ): Promise<{ stream: Readable; keyIds: string[] }>;
  /** Begins the slow part of encrypting this many messages in the background. It does not fail. */
  prepare?(request: EncryptionRequest, messages: number): void;
  /** Throws `core.needsPassphrase`, `core.needsKey`, `openpgp.wrongPassphrase`, `openpgp.damaged`. */
  decrypt(encrypted: Readable, secrets: DecryptionSecrets): Promise<Readable>;
  /**
   * Decrypts only the ranges that are asked for, and so can't verify them. Returns undefined if the message does not
   * allow that. It throws as `decrypt`.
   */
  decryptRanges?(
    encrypted: SeekableBytes,
    secrets: DecryptionSecrets,
  ): Promise<SeekableBytes | undefined>;
  /** Returns the key that the data is encrypted with. It needs only the start of the message, and throws as `decrypt`. */
  sessionKey(encrypted: Readable, secrets: DecryptionSecrets): Promise<Uint8Array>;
  /** Returns the encryption for the passphrase or key that opens a file. It reads only the start, and throws as `decrypt`. */
  encryptionOf(stored: Readable, secrets: DecryptionSecrets): Promise<EncryptionRequest>;
  /** Looks at the first bytes only. */
  detect(head: Uint8Array): Promise<{ kind: 'none' | 'passphrase' | 'openpgp'; keyIds: string[] }>;
  /** Never throws: an unreadable key is returned as a warning. */
  warnings?(request: EncryptionRequest): Promise<EncryptionWarning[]>;
}

/** A longer minimum for new passphrases than the usual one. */
export interface PassphraseRule {
  minLength: number;
  /** A sentence that names the minimum, and what needs it. */
  advice: string;
}
