import type { SystemDefinition } from '../ports';

type ErrorNames = Pick<SystemDefinition, 'credentialErrors' | 'errorLabels'>;

/** A secret that is not available keeps a cluster from being asked, so it is not known to be unreachable. */
const SECRET_LABELS: Readonly<Record<string, string>> = {
  'config.secretMissing': 'needs a secret',
  'config.badSecret': 'secret not valid',
  'config.unreadable': 'key or secret not readable',
};

/** Whether the cluster responds, but rejects the token or login, or denies it a permission. */
export function isCredentialError(code: string, { credentialErrors = [] }: ErrorNames): boolean {
  return /denied$/i.test(code) || credentialErrors.includes(code);
}

/** Why a cluster could not be asked, in a few words. Undefined if only the error's message says it. */
export function failureCause(code: string, system: ErrorNames = {}): string | undefined {
  const label = SECRET_LABELS[code] ?? system.errorLabels?.[code];
  if (label !== undefined) return label;
  if (isCredentialError(code, system)) return 'access denied';
  if (/\.tls(Untrusted|Name)$/.test(code)) return 'certificate not trusted';
  return code.endsWith('.noLeader') ? 'no leader' : undefined;
}
