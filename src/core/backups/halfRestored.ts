import { advise, commandPart, type Advice, type AdvicePart } from '../advice';
import { truncatedListText } from '../../text/figures';
import { missingObjectsText } from '../model/model';

interface Flaws {
  incomplete?: readonly string[] | undefined;
  halfRestored?: readonly string[] | undefined;
}

/** Stands in `halfRestored` for the objects of a restore. Their names can be secret, and a manifest is not encrypted. */
export const SOME_OBJECTS = 'some objects';

/** Returns what a backup lacks. `incomplete` also lists the half-restored places, which it does contain. */
export function missingObjectsOf({ incomplete = [], halfRestored }: Flaws): string[] | undefined {
  const missing = incomplete.filter((id) => !halfRestored?.includes(id));
  return missing.length === 0 ? undefined : missing;
}

export function halfRestoredText(places: readonly string[]): string {
  return `Half restored when the backup was made: ${truncatedListText(places)}. The data may be a mix of two states.`;
}

/** Says why a backup is incomplete. */
export function flawsText(backup: Flaws): string {
  const missing = missingObjectsOf(backup);
  const { halfRestored } = backup;
  const texts = [
    missing && missingObjectsText(missing),
    halfRestored && halfRestoredText(halfRestored),
  ];
  return texts.filter(Boolean).join(' ');
}

export function resumeCommand(
  cluster: string,
  way: 'finish' | 'goBack' | 'keep' | 'cleanUp' = 'cleanUp',
): AdvicePart {
  const readsBackup = way === 'finish' || way === 'goBack';
  return { ...commandPart(way, cluster), needs: readsBackup ? 'secrets' : 'config' };
}

export function resumeAdvice(cluster: string): Advice {
  const repair: AdvicePart = { ...commandPart('resume', cluster), needs: 'config' };
  return advise`To see how to finish the restore or go back, run ${repair}.`;
}
