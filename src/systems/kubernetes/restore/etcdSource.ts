import type { Readable } from 'node:stream';
import type { RestoreChoices } from '../../../core/model/model';
import type { PlanLine } from '../../../core/model/plan';
import { applicableLines, blocker, unlessAccepted } from '../../../core/model/planLines';
import { selectorPath } from '../../../core/model/restoreChoices';
import { truncatedListText } from '../../../text/figures';
import { pathOf } from '../objects/paths';
import { isSelected, selectionOf } from '../archive/selection';
import type { KubernetesConnections } from '../connections';
import { uidOf } from '../cluster/cluster';
import type { ObjectSource } from './sources';
import { isWritten, type Step } from './step';
import type { AllFormats } from '../../../core/ports';
import type { PlanCode } from '../../../core/model/planCodes';
import { isObjectFormat } from '../objects/objectFormat';

const UNREADABLE = 'kubernetes.unreadable';
const UNKNOWN_FIELDS = 'kubernetes.unknownFields';

/** The objects in a snapshot of etcd, and what can't be read of them. */
export class EtcdSource {
  /** The keys of both maps are the paths of objects. */
  readonly #problems = new Map<string, string>();
  readonly #unknownFields = new Map<string, string[]>();

  constructor(
    private readonly stream: Readable,
    private readonly connections: KubernetesConnections,
    private readonly formats: AllFormats,
  ) {}

  readonly read: ObjectSource = async (take) => {
    // etcd builds on this type, so its reader is looked up instead of imported.
    const format = await this.formats.formatById('etcd');
    if (!isObjectFormat(format)) throw new Error(`A ${format.title} has no Kubernetes objects.`);
    const usual = selectionOf({}, []);
    let uid: string | undefined;
    for await (const found of format.kubernetesObjects(this.stream, this.connections)) {
      if (!isSelected(usual, found.ref)) continue;
      const path = pathOf(found.ref);
      if ('problem' in found) {
        this.#problems.set(path, found.problem);
        continue;
      }
      if (found.unknownFields.length > 0) this.#unknownFields.set(path, found.unknownFields);
      if (path === 'cluster/namespaces/kube-system') uid = uidOf(found.object);
      take(found);
    }
    return {
      header: { cluster: { server: "a cluster's etcd", uid }, resources: [] },
      summary: { gaps: [] },
    };
  };

  /** A restore that would lack objects or fields needs the user's consent. */
  lines(steps: readonly Step[], { only, accept = [] }: RestoreChoices): PlanLine[] {
    // An unreadable object may belong to any release of its namespace.
    const folders = only
      ?.map(selectorPath)
      .map((path) => `${path.replace(/^release\/([^/]+).*/, 'namespace/$1').replace(/\/$/, '')}/`);
    const unreadable = [...this.#problems].filter(
      ([path]) => folders?.some((one) => `${path}/`.startsWith(one)) ?? true,
    );
    const fields = steps
      .filter(isWritten)
      .flatMap(({ id }) => this.#unknownFields.get(id)?.map((field) => `${field} of ${id}`) ?? []);
    const line = (code: PlanCode, title: string, detail: string) =>
      unlessAccepted(blocker(code, title, detail, { acceptable: true }), accept);
    return applicableLines(
      ...[...new Set(unreadable.map(([, problem]) => problem))].map((problem) => {
        const paths = unreadable.filter(([, own]) => own === problem).map(([path]) => path);
        return line(
          UNREADABLE,
          `${truncatedListText(paths)} can't be read from the snapshot`,
          problem,
        );
      }),
      fields.length > 0 &&
        line(
          UNKNOWN_FIELDS,
          'Fields that this version does not know would be lost',
          `${truncatedListText(fields)}. Use a newer Cluster Backup, or accept this.`,
        ),
    );
  }

  /** The snapshot contains these objects, although no change names them. */
  get unreadablePaths(): string[] {
    return [...this.#problems.keys()];
  }
}
