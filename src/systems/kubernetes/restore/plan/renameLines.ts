import type { PlanLine } from '../../../../core/model/plan';
import { warning } from '../../../../core/model/planLines';
import type { PlanCode } from '../../../../core/model/planCodes';
import { truncatedListText } from '../../../../text/figures';
import { stringifyExact } from '../../../shared/exactJson';
import { listAt, objectAt, omitKeys, textAt } from '../../../shared/jsonValues';
import { NAMESPACES } from '../../cluster/survey';
import { parsePath } from '../../objects/paths';
import { Refusal } from '../../cluster/cluster';
import { isRenamed } from '../rename/rename';
import { isWritten, type Step } from '../step';
import type { Planning } from '../planning';
import { namesDisk } from './storage';

/** What a namespace under another name still shares with the original. */
export async function renameLines(planning: Planning): Promise<PlanLine[]> {
  const steps = planning.steps.filter((step) => isWritten(step) && isRenamed(step));
  const hosts: string[] = [];
  for (const step of steps) hosts.push(...(await sharedHosts(step, planning)));
  const line = (code: PlanCode, title: string, names: string[], advice: string) =>
    names.length === 0
      ? []
      : [warning(code, title, `${truncatedListText([...new Set(names)])}. ${advice}`)];
  return [
    ...line(
      'kubernetes.existingNamespace',
      'The new name belongs to an existing namespace',
      await existingNamespaces(steps, planning),
      'The restored objects will mix with its contents, and use its Secrets, ConfigMaps and claims of the same names. Choose another name to keep them apart.',
    ),
    ...line(
      'kubernetes.sharedHosts',
      'Both namespaces will serve the same hosts',
      hosts,
      'Leave these objects out, or requests may reach the new namespace.',
    ),
    ...line(
      'kubernetes.sharedObjects',
      'A Helm release has objects outside its namespace',
      steps.flatMap(({ shared }) => shared ?? []),
      'They stay with the original release, and "helm upgrade" of the new one fails until they get other names.',
    ),
    ...line(
      'kubernetes.sharedMounts',
      'Both namespaces will mount the same folders or disks',
      steps.filter((step) => namesDisk(step, true)).map(({ id }) => id),
      'Leave these objects out if they write data.',
    ),
    ...line(
      'kubernetes.oldNamespace',
      'Some objects still name the original namespace',
      steps.filter(namesOriginal).map(({ id }) => id),
      "Leave them out if they must not reach the original's Services or objects.",
    ),
  ];
}

async function existingNamespaces(steps: readonly Step[], planning: Planning): Promise<string[]> {
  const names: string[] = [];
  for (const name of new Set(steps.flatMap(({ ref }) => ref.namespace ?? []))) {
    const found = await planning.read({
      ref: { resource: NAMESPACES.id, name },
      resource: NAMESPACES,
    });
    if (found !== undefined && !(found instanceof Refusal)) names.push(name);
  }
  return names;
}

/** Of an Ingress, or a route of the Gateway API, OpenShift, Istio, Contour or Traefik. */
function hostsOf(object: unknown): string[] {
  const spec = objectAt(object, 'spec');
  return [
    ...[spec, ...listAt(spec, 'rules')].map((one) => textAt(one, 'host')),
    textAt(spec, 'virtualhost', 'fqdn'),
    ...listAt(spec, 'hostnames'),
    // A name without a dot is that of a Service in the same namespace.
    ...listAt(spec, 'hosts').filter((host) => textAt(host)?.includes('.')),
    ...listAt(spec, 'routes').flatMap(
      (one) => textAt(one, 'match')?.match(/(?<=Host\w*\(`)[^`]+/g) ?? [],
    ),
  ].filter((host) => typeof host === 'string');
}

async function sharedHosts({ id, ref, resource, wanted }: Step, planning: Planning) {
  if (!/^(Ingress|VirtualService|HTTPProxy)$|Route(TCP)?$/.test(resource.kind)) return [];
  const namespace = parsePath(id)?.namespace;
  const original = await planning.read({ ref: { ...ref, namespace }, resource });
  return hostsOf(wanted)
    .filter((host) => original instanceof Refusal || hostsOf(original).includes(host))
    .map((host) => `${host} (${id})`);
}

/** Whether the object still names its original namespace: in a DNS name, a field or a selector. */
function namesOriginal({ id, ref, wanted }: Step): boolean {
  const name = parsePath(id)?.namespace;
  if (name === undefined) return false;
  const values = ref.resource === 'secrets' ? Object.values(objectAt(wanted, 'data')) : [];
  const text = [
    stringifyExact(omitKeys(wanted, 'metadata', 'status')),
    ...values.map((value) => Buffer.from(textAt(value) ?? '', 'base64').toString()),
  ]
    .join('\n')
    .toLowerCase();
  const forms = [
    `.${name}.svc`,
    `.${name}:`,
    `.${name}"`,
    `namespace":"${name}"`,
    `metadata.name":"${name}"`,
  ];
  return forms.some((form) => text.includes(form));
}
