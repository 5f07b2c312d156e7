import { listAt, textAt, valueAt } from '../../../shared/jsonValues';
import type { KubernetesObject } from '../../objects/object';
import { isRenamed } from '../rename/rename';
import { note, type Step } from '../step';

/** Argo CD and Flux may run in another cluster, so only the object itself shows that they manage it. */
export function noteGitOps(step: Step): void {
  const [text] = [step.live ?? [], step.wanted]
    .flat()
    .filter((object) => !hasController(object))
    .flatMap((object) => ofArgo(step, object) ?? ofFlux(step, object) ?? []);
  if (text !== undefined) note(step, text, 'gitOps');
}

/** Controllers copy labels and annotations to what they make, so there they do not show a GitOps tool. */
function hasController({ metadata }: KubernetesObject): boolean {
  return listAt(metadata, 'ownerReferences').some((one) => valueAt(one, 'controller') === true);
}

function ofArgo(step: Step, object: KubernetesObject): string | undefined {
  const application = applicationOf(step, object);
  if (application === undefined) return undefined;
  const options = textAt(object.metadata, 'annotations', 'argocd.argoproj.io/sync-options') ?? '';
  const prune = options.includes('Prune=false') ? '' : ', or prune it if Git lacks it';
  return `A sync of the Argo CD application ${application} would change it back${prune}.`;
}

/** See "Resource Tracking" in Argo CD's user guide. */
function applicationOf({ ref, resource }: Step, { metadata }: KubernetesObject) {
  const id = textAt(metadata, 'annotations', 'argocd.argoproj.io/tracking-id');
  if (id !== undefined) {
    const [, application, kind, namespace, name] =
      /^([^:]*):[^/]*\/([^:]*):([^/]*)\/(.*)$/.exec(id) ?? [];
    const isOwn =
      kind === resource.kind && name === ref.name && namespace === (ref.namespace ?? namespace);
    return isOwn ? application : undefined;
  }
  const isManager = listAt(metadata, 'managedFields').some((one) =>
    /^argocd-(application-)?controller$/.test(textAt(one, 'manager') ?? ''),
  );
  return (
    textAt(metadata, 'labels', 'argocd.argoproj.io/instance') ??
    // Helm charts set this label too.
    (isManager ? textAt(metadata, 'labels', 'app.kubernetes.io/instance') : undefined)
  );
}

/** Flux touches only the objects that it has listed itself, so never a renamed one. */
function ofFlux(step: Step, { metadata }: KubernetesObject): string | undefined {
  if (isRenamed(step)) return undefined;
  const field = (tool: string, name: string) => {
    const key = `${tool}.toolkit.fluxcd.io/${name}`;
    return textAt(metadata, 'labels', key) ?? textAt(metadata, 'annotations', key) ?? '';
  };
  const ownerOf = (tool: string) => `${field(tool, 'namespace')}/${field(tool, 'name')}`;
  const isIgnored =
    field('kustomize', 'reconcile') === 'disabled' ||
    /^(Ignore|IfNotPresent)$/i.test(field('kustomize', 'ssa'));
  if (field('kustomize', 'name') !== '' && !isIgnored)
    return `The Flux Kustomization ${ownerOf('kustomize')} would change it back, unless that is suspended.`;
  if (field('helm', 'name') === '') return undefined;
  const drift = field('helm', 'driftDetection') === 'disabled' ? '' : ', or if it corrects drift';
  return `The Flux HelmRelease ${ownerOf('helm')} would change it back at its next upgrade${drift}.`;
}
