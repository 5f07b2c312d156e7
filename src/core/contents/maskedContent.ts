import { secretsDigest } from '../masking/secretsDigest';
import type { Content } from '../ports';

/** Above this size, a change of a secret shows only if nothing else has changed. */
const MAX_DIGESTED_BYTES = 8 << 20;

/** @param shown the same buffer as `value` if nothing is masked */
export function maskedContent(value: Buffer, shown: Buffer): Omit<Content, 'facts'> {
  if (shown === value) return { bytes: value, masked: false };
  const digest = value.length <= MAX_DIGESTED_BYTES && {
    secretsDigest: secretsDigest(value, shown),
  };
  return { bytes: shown, masked: true, ...digest };
}
