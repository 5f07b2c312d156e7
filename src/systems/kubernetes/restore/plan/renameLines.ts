import type { PlanLine } from '../../../../core/model/plan';
import { blocker, unlessAccepted, warning } from '../../../../core/model/planLines';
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
import { managerOf } from './outside';
import { writesToDisk } from './storage';

/** How the address of a Service names its namespace. */
const ADDRESS_FORMS = ['.NAME.svc', '.NAME:'];
/** A field or a selector, or by chance the end of any name. */
const OTHER_FORMS = ['.NAME"', 'namespace":"NAME"', 'metadata.name":"NAME"'];

/** What a namespace under another name still shares with the original. */
export async function renameLines(planning: Planning): Promise<PlanLine[]> {
  const steps = planning.steps.filter((step) => isWritten(step) && isRenamed(step));
  const hosts: string[] = [];
  for (const step of steps) hosts.push(...(await sharedHosts(step, planning)));
  const naming = steps.filter((step) => namesOriginal(step, OTHER_FORMS));
  const connecting = steps.filter((step) => namesOriginal(step, ADDRESS_FORMS));
  const line = (code: PlanCode, title: string, names: string[], advice: string) =>
    names.length === 0
      ? []
      : [warning(code, title, `${truncatedListText([...new Set(names)])}. ${advice}`)];
  /** The copy would change the original's data, or get its requests. */
  const refusal = (...parts: Parameters<typeof line>) =>
    line(...parts).map(({ title, detail }) =>
      unlessAccepted(
        blocker(parts[0], title, detail, { acceptable: true }),
        planning.choices.accept,
      ),
    );
  return [
    ...line(
      'kubernetes.existingNamespace',
      'The new name belongs to an existing namespace',
      await existingNamespaces(steps, planning),
      'The restored objects will mix with its contents, and use its Secrets, ConfigMaps and claims of the same names. Choose another name to keep them apart.',
    ),
    ...refusal(
      'kubernetes.sharedHosts',
      'Both namespaces would serve the same hosts',
      hosts,
      'Requests may then reach the new namespace. Leave these objects out, or change them with a patch.',
    ),
    ...line(
      'kubernetes.sharedObjects',
      'A Helm release has objects outside its namespace',
      steps.flatMap(({ shared }) => shared ?? []),
      'They stay with the original release, and "helm upgrade" of the new one fails until they get other names.',
    ),
    ...refusal(
      'kubernetes.sharedMounts',
      'Both namespaces would write to the same folders or disks',
      steps.filter((step) => !managerOf(step) && writesToDisk(step, true)).map(({ id }) => id),
      'Leave these objects out, or change them with a patch.',
    ),
    ...(connecting.length > 0 ? refusal : line)(
      'kubernetes.oldNamespace',
      'Some objects still name the original namespace',
      [...connecting, ...naming].map(({ id }) => id),
      "The copy may then change the original's data. Leave them out, or change them with a patch.",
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

function namesOriginal({ id, ref, wanted }: Step, forms: readonly string[]): boolean {
  const name = parsePath(id)?.namespace;
  if (name === undefined) return false;
  const values = ref.resource === 'secrets' ? Object.values(objectAt(wanted, 'data')) : [];
  const text = [
    stringifyExact(omitKeys(wanted, 'metadata', 'status')),
    ...values.map((value) => Buffer.from(textAt(value) ?? '', 'base64').toString()),
  ]
    .join('\n')
    .toLowerCase();
  return forms.some((form) => text.includes(form.replace('NAME', name)));
}
