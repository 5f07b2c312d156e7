import type { SnapshotReport } from '../../core/ports';

/** Adds up facts that are numbers or lists. It needs no schema, which the capabilities must not load. */
export function factCount({ facts }: SnapshotReport, ...names: string[]): number {
  return names
    .map((name) => facts[name] ?? 0)
    .reduce<number>((sum, fact) => sum + (Array.isArray(fact) ? fact.length : Number(fact)), 0);
}
