import type { PlannedChange, PlanLine } from '../../../../core/model/plan';
import { isActiveChange } from '../../../../core/model/restoreChoices';
import { readerLines } from '../../../shared/readerLines';
import type { Definition } from '../../archive/layout';
import type { RestoreSource } from '../../changes/model';
import { filesMountedBy } from '../../compose/files/decideFile';
import { serviceDependencies } from '../../swarm/restore/applyObjects';

/**
 * Names the configs and secrets that a restored service or container reads, and that stay different from the backup.
 * Docker needs no other line of `readerLines`: a written file stops its users, a config gets a new name, and a missing
 * one blocks its reader.
 */
export function readerNotices(
  changes: readonly PlannedChange[],
  source: RestoreSource,
): PlanLine[] {
  const differing = new Set(changes.filter(staysDifferent).map(({ id }) => id));
  const written = new Set(changes.filter(isActiveChange).map(({ id }) => id));
  const started = source.definitions
    .filter(({ id }) => written.has(id))
    .map((definition) => ({
      id: definition.id,
      missing: [],
      differing: readBy(definition, source).filter((id) => differing.has(id)),
    }));
  return readerLines([], started);
}

function staysDifferent({ kind, chosen, action, differences = [] }: PlannedChange): boolean {
  const isKept = !chosen || action === 'conflict';
  return (kind === 'config' || kind === 'secret') && isKept && differences.length > 0;
}

function readBy(definition: Definition, source: RestoreSource): string[] {
  if (definition.kind === 'service') return serviceDependencies(definition, source);
  return definition.kind === 'container' ? filesMountedBy(definition) : [];
}
