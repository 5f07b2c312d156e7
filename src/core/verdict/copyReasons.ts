import { advise, commandPart, type Fixable, fixedBy, terminalCommand } from '../advice';
import type { BackupList } from '../backups/backupList';
import { backupName, type PolicyBackup } from '../backups/policyBackup';
import { isProtection } from '../backups/restorable';
import type { PolicyConfig } from '../config/policy';
import { isRemote, locationsOf, locationText, writableLocations } from '../copies/copyAddress';
import { undecidedEncryption } from '../copies/encryptedCopies';
import { overdueCopies } from '../policy/copyDue';

interface CopiedCluster {
  name: string;
  policy?: PolicyConfig | undefined;
  encryption?: 'on' | 'undecided' | undefined;
}

interface CopyReason extends Fixable {
  code: 'copyDamaged' | 'notCopied' | 'plainCopies';
  label: string;
  text: string;
}

/** Returns what is wrong with a cluster's copies, without listing a location. */
export function copyReasons(
  { backups, observed }: BackupList<PolicyBackup>,
  { name, policy, encryption }: CopiedCluster,
  now: Date,
): CopyReason[] {
  const inFolder = backups.filter((one) => one.copyOnly === undefined && isProtection(one));
  const next = advise`Run ${commandPart('copy', name)}, and fix the problem it reports.`;
  const damaged = locationsOf({ policy }).flatMap((to): CopyReason[] => {
    const backup = inFolder.find(({ damagedCopies }) => damagedCopies?.includes(to));
    if (backup === undefined) return [];
    const text = `The copy of ${backupName(backup)} at ${locationText(to)} is damaged.`;
    return [{ code: 'copyDamaged', label: 'copy damaged', text, ...fixedBy(next, 'copy') }];
  });
  const hasFiles = backups.some(({ hosted, copyOnly }) => !hosted && !copyOnly);
  const refused =
    encryption === 'undecided' && hasFiles
      ? writableLocations(policy?.copies).filter(({ to }) => isRemote(to))
      : [];
  const others = policy?.copies?.filter((target) => !refused.includes(target));
  const missing = overdueCopies(others, inFolder, now).map(({ text }): CopyReason => ({
    code: 'notCopied',
    label: 'copy missing',
    text,
    ...fixedBy(next, 'copy'),
  }));
  const plain = encryption === 'on' ? (observed?.plainCopies ?? []) : [];
  return [
    ...damaged,
    ...refused.map(({ to }) => undecidedReason(name, to)),
    ...missing,
    ...plain.map((to) => plainCopiesReason(name, to)),
  ];
}

function undecidedReason(cluster: string, to: string): CopyReason {
  const { message: text, next } = undecidedEncryption(cluster, to);
  const step = fixedBy(next, 'encrypt', 'openConfiguration');
  return { code: 'notCopied', label: 'encryption not decided', text, ...step };
}

function plainCopiesReason(cluster: string, to: string): CopyReason {
  const encrypt = terminalCommand('manage', 'passphrase', cluster, '--encrypt-again');
  return {
    code: 'plainCopies',
    label: 'copies not encrypted',
    text: `${locationText(to)} still has unencrypted copies.`,
    ...fixedBy(
      advise`To replace them, run ${{ ...encrypt, action: 'encrypt' }}. If the location keeps them, delete them there as soon as it allows that.`,
      'encrypt',
    ),
  };
}
