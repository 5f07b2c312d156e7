import { ageText, spanText } from '../text/figures';
import type { ClusterEntry } from './store/clusterEntry';

/** A cluster's newest rehearsal: `full` for its tooltip, and `short` for its row if there is a result. */
export function rehearsalWords(
  { definition, backups, listed, vaultError }: ClusterEntry,
  now: Date,
): { full: string; short?: string } {
  const [last] = backups
    .flatMap(({ manifest }) => manifest.drill ?? [])
    .sort((one, other) => (one.at < other.at ? 1 : -1));
  if (last !== undefined) {
    const result = last.result === 'ok' ? 'succeeded' : 'failed';
    const took = last.seconds === undefined ? '' : `, took ${spanText(last.seconds)}`;
    return {
      full: `${result} ${ageText(last.at, now)}${took}`,
      short: `rehearsal ${result}${took}`,
    };
  }
  if (definition.capabilities.hosted?.rehearse === true) {
    return { full: 'runs on the platform, see the Activity view for results' };
  }
  if (definition.scratch === undefined)
    return { full: "this cluster type can't be rehearsed here" };
  const isKnown = listed === true && vaultError === undefined;
  return { full: isKnown ? 'none yet' : 'not known, because the vault was not read' };
}
