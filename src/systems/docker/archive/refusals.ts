import type { SnapshotReport } from '../../../core/ports';

type Facts = SnapshotReport['facts'];

/** Why a restore rejects a content. */
export interface Refusal {
  code: string;
  message: string;
}

/** The code for a content that the backup could not read to its end. */
export const INCOMPLETE_CODE = 'snapshot.incomplete';

export function refusalText({ code, message }: Refusal): string {
  return `${code}: ${message}`;
}

/** The facts of a report can't contain objects, so refusals by folder become two lists in the same order. */
export function refusalFacts(refusals: readonly (readonly [string, Refusal])[]): Facts {
  if (refusals.length === 0) return {};
  return {
    refused: refusals.map(([, refusal]) => refusalText(refusal)),
    refusedFolders: refusals.map(([folder]) => folder),
  };
}

/** Reverses `refusalFacts`. */
export function refusalsOf({ refused, refusedFolders }: Facts): (Refusal & { folder: string })[] {
  if (!Array.isArray(refused) || !Array.isArray(refusedFolders)) return [];
  return refused.map((line, index) => {
    const [code = '', ...rest] = line.split(': ');
    return { folder: refusedFolders[index] ?? '', code, message: rest.join(': ') };
  });
}
