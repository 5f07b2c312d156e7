import type { PlannedChange, PlanLine } from '../../../../core/model/plan';
import { info, warning } from '../../../../core/model/planLines';
import { isActiveChange } from '../../../../core/model/restoreChoices';
import { truncatedListText } from '../../../../text/figures';
import { readerLines } from '../../../shared/readerLines';
import type { Definition } from '../../archive/layout';
import type { PlanInput, RestoreSource } from '../../changes/model';
import { filesMountedBy } from '../../compose/files/decideFile';
import { serviceDependencies } from '../../swarm/restore/applyObjects';
import { isRecreatedSecret } from '../../swarm/restore/decideSecretOrConfig';

/**
 * Names the configs and secrets that a restored service or container reads, and that stay different from the backup.
 * Docker needs no other line of `readerLines`: a written file stops its users, a config gets a new name, and a missing
 * one blocks its reader.
 */
export function readerNotices(changes: readonly PlannedChange[], input: PlanInput): PlanLine[] {
  const { source } = input;
  const differing = new Set(changes.filter(staysDifferent).map(({ id }) => id));
  const written = new Set(changes.filter(isActiveChange).map(({ id }) => id));
  const started = source.definitions
    .filter(({ id }) => written.has(id))
    .map((definition) => ({
      id: definition.id,
      missing: [],
      differing: readBy(definition, source).filter((id) => differing.has(id)),
    }));
  return [
    ...readerLines([], started),
    ...recreatedSecretLines(changes, input),
    ...newNameLines(changes, input),
  ];
}

const idsText = (objects: readonly { id: string }[]) =>
  truncatedListText(objects.map(({ id }) => id));

function servicesUsing(
  settings: readonly PlannedChange[],
  cluster: Pick<RestoreSource, 'definitions' | 'names'>,
): Definition[] {
  const ids = new Set(settings.map(({ id }) => id));
  if (ids.size === 0) return [];
  return cluster.definitions
    .filter(({ kind }) => kind === 'service')
    .filter((service) => serviceDependencies(service, cluster).some((id) => ids.has(id)));
}

/** Names the secrets that were created again, and whose values could not be compared. */
function recreatedSecretLines(changes: readonly PlannedChange[], input: PlanInput): PlanLine[] {
  const { source, facts } = input;
  const recreated = changes.filter(
    ({ id, chosen, action, target: newName }) =>
      chosen &&
      action === 'leave' &&
      newName === undefined &&
      isRecreatedSecret(id, input) &&
      !facts.secrets?.has(id),
  );
  if (recreated.length === 0) return [];
  const stored = recreated.filter(({ id }) => source.secrets[id]);
  // A replaced secret gets a new name, which only restored services use.
  const services = servicesUsing(stored, source);
  const replaced = [...stored, ...services];
  const choices = {
    only: replaced.map(({ kind, name }) => ({ kind, name })),
    except: [],
    conflicts: Object.fromEntries(replaced.map(({ id }) => [id, 'replace' as const])),
  };
  const kept = "The present value is kept, and can't be compared. It may differ from the backup.";
  const title = `Created again since the backup: ${idsText(recreated)}`;
  const { conflict, conflicts } = input.choices;
  const undecided = recreated.filter(({ id }) => (conflicts?.[id] ?? conflict) !== 'skip');
  const hasOffer = services.length > 0;
  const sentences = [
    kept,
    hasOffer &&
      `To use the backup's value, replace ${idsText(stored)} together with ${idsText(services)}.`,
    undecided.length > 0 && `If the present value is right, leave out ${idsText(undecided)}.`,
  ];
  const detail = sentences.filter(Boolean).join(' ');
  const offer = hasOffer ? { instead: [{ action: 'Replace Secrets and Services', choices }] } : {};
  return undecided.length === 0
    ? [info('core.afterRestore', title, detail, offer)]
    : [warning('core.afterRestore', title, detail, { ...offer, isLack: true })];
}

/** Only restored services use a config or secret under its new name. */
function newNameLines(changes: readonly PlannedChange[], { target }: PlanInput): PlanLine[] {
  const restored = changes.filter(
    (change) => isActiveChange(change) || (change.chosen && change.action === 'leave'),
  );
  const restoredIds = new Set(restored.map(({ id }) => id));
  const definitions = target.definitions.filter(({ id }) => !restoredIds.has(id));
  const others = { definitions, names: target.names };
  const renamed = restored
    .filter(({ kind }) => kind === 'config' || kind === 'secret')
    .filter(({ name, target: newName = name }) => newName !== name)
    .filter((change) => servicesUsing([change], others).length > 0);
  if (renamed.length === 0) return [];
  const newPaths = renamed.map(({ kind, name, target: newName = name }) => `${kind}/${newName}`);
  return [
    warning(
      'core.afterRestore',
      `The present ${idsText(renamed)} stays in use by ${idsText(servicesUsing(renamed, others))}`,
      `Only restored services use ${truncatedListText(newPaths)}. Replace these services too, or change them with "docker service update".`,
    ),
  ];
}

function staysDifferent({ kind, chosen, action, differences = [] }: PlannedChange): boolean {
  const isKept = !chosen || action === 'conflict';
  return (kind === 'config' || kind === 'secret') && isKept && differences.length > 0;
}

function readBy(definition: Definition, source: RestoreSource): string[] {
  if (definition.kind === 'service') return serviceDependencies(definition, source);
  return definition.kind === 'container' ? filesMountedBy(definition) : [];
}
