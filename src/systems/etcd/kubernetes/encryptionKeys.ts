// The formats follow k8s.io/apiserver pkg/storage/value/encrypt.
import { type CipherGCMTypes, createDecipheriv } from 'node:crypto';
import { delimiter } from 'node:path';
import nacl from 'tweetnacl';
import { parse } from 'yaml';
import * as z from 'zod';
import { configErrors } from '../../../core/config/configErrors';
import { tryParse } from '../../../core/util/catchErrors';
import type { Environment } from '../../shared/http/settings';
import { ConnectionFiles } from '../../shared/http/tlsFiles';

const keySchema = z.object({ name: z.coerce.string(), secret: z.string() });
const providerSchema = z.object({ keys: z.array(keySchema).default([]) }).nullable();
const configSchema = z.object({
  resources: z.array(z.object({ providers: z.array(z.record(z.string(), providerSchema)) })),
});

/** The keys with which Kubernetes encrypts values at rest. */
export class EncryptionKeys {
  private constructor(
    private readonly keys: readonly { provider: string; name: string; secret: Buffer }[],
  ) {}

  /**
   * Reads the EncryptionConfigurations that the environment lists.
   *
   * @throws `config.unreadable`
   */
  static async read(env: Environment): Promise<EncryptionKeys> {
    const paths = env['CLUSTER_BACKUP_ENCRYPTION_CONFIG'] ?? '';
    const files = new ConnectionFiles(
      'the encrypted values of the snapshot',
      configErrors.unreadable,
    );
    const keys = [];
    for (const path of paths.split(delimiter).filter(Boolean)) {
      const text = await files.text(path);
      // The parser's own messages quote the file.
      const config = tryParse(() => configSchema.parse(parse(text, { logLevel: 'error' })));
      if (config === undefined) throw files.error(path, 'is not an EncryptionConfiguration');
      const providers = config.resources
        .flatMap((one) => one.providers)
        .flatMap((one) => Object.entries(one));
      for (const [provider, settings] of providers)
        for (const { name, secret } of settings?.keys ?? [])
          keys.push({ provider, name, secret: Buffer.from(secret, 'base64') });
    }
    return new EncryptionKeys(keys);
  }

  /**
   * Decrypts with each key whose whole name starts the value, as Kubernetes does. A wrong key gives undefined, or with
   * `aescbc` sometimes random bytes.
   */
  decrypt(value: Buffer, etcdKey: Buffer): { name: string; plain: Buffer | undefined }[] {
    return this.keys.flatMap(({ provider, name, secret }) => {
      const prefix = Buffer.from(`k8s:enc:${provider}:v1:${name}:`);
      if (!prefix.equals(value.subarray(0, prefix.length))) return [];
      const data = value.subarray(prefix.length);
      return { name, plain: tryParse(() => decrypt(provider, secret, data, etcdKey)) };
    });
  }
}

function decrypt(
  provider: string,
  secret: Buffer,
  data: Buffer,
  etcdKey: Buffer,
): Buffer | undefined {
  const aes = `aes-${secret.length * 8}`;
  if (provider === 'aescbc') {
    const cipher = createDecipheriv(`${aes}-cbc`, secret, data.subarray(0, 16));
    return Buffer.concat([cipher.update(data.subarray(16)), cipher.final()]);
  }
  if (provider === 'aesgcm') {
    const cipher = createDecipheriv(`${aes}-gcm` as CipherGCMTypes, secret, data.subarray(0, 12));
    cipher.setAAD(etcdKey).setAuthTag(data.subarray(-16));
    return Buffer.concat([cipher.update(data.subarray(12, -16)), cipher.final()]);
  }
  const plain = nacl.secretbox.open(data.subarray(24), data.subarray(0, 24), secret);
  return plain ? Buffer.from(plain) : undefined;
}
