import { advise, commandPart, type Advice } from '../advice';

/** The next step for a damaged backup that has a copy. */
export function replaceAdvice(cluster?: string): Advice {
  const args = cluster === undefined ? 'repair --refill' : `repair ${cluster} --refill`;
  return advise`To replace it from its copy, run ${commandPart('repair', args)}.`;
}
