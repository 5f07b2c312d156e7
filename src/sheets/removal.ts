import { isStored } from '../core/operations/remove';
import type { RemovePlan } from '../core/plan';
import { listed } from '../core/sheet';
import type { Fact, Sheet } from '../core/sheet';
import { bytesText, firstNames } from '../text/figures';
import { planNotices } from './planLines';
import { mainHostedFacts } from './restore';

export type NamedRemoval = RemovePlan & { name: string; cluster: string };

/** The question before backups are deleted in the editor, which has a trash. */
export function removalSheet(plans: readonly NamedRemoval[]): Sheet {
  const only = plans.length === 1 ? plans[0] : undefined;
  const stored = plans.map(({ backup }) => backup).filter(isStored);
  const hosted = plans.length - stored.length;
  const size = bytesText(stored.reduce((sum, { manifest }) => sum + manifest.bytes, 0));
  const lines = new Map(plans.flatMap(({ items }) => items).map((l) => [JSON.stringify(l), l]));
  const effects = listed([
    stored.length > 0 &&
      `${size} will be moved to the trash. If there is no trash, deletion is permanent.`,
    hosted > 0 && `The platform deletes ${only ? 'it' : `${hosted} of them`} permanently.`,
  ]);
  const names = plans.map(({ name, cluster }) => `${name} (${cluster})`);
  return {
    title: only
      ? `Delete backup "${only.name}" of cluster "${only.cluster}"?`
      : `Delete ${plans.length} backups?`,
    facts: only ? factsOf(only) : [['Backups', firstNames(names, 12)]],
    notices: [...planNotices([...lines.values()]), { tone: 'warning', title: effects.join(' ') }],
  };
}

function factsOf({ backup }: RemovePlan): Fact[] {
  return isStored(backup) ? [['File', backup.manifest.file]] : mainHostedFacts(backup);
}
