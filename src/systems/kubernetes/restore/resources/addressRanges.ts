import { BlockList, isIP } from 'node:net';
import { listAt, textAt } from '../../../shared/jsonValues';
import { orRefusal, Refusal } from '../../cluster/cluster';
import type { Step } from '../step';
import type { Planning } from '../planning';

const familyOf = (ip: string) => (isIP(ip) === 6 ? 'ipv6' : 'ipv4');

/** Whether this cluster can give a Service's address to any Service. Undefined if that is not known. */
export async function isInRange(
  ip: string,
  { resource, ref }: Step,
  planning: Planning,
): Promise<boolean | undefined> {
  const ranges = (await planning.list('servicecidrs.networking.k8s.io')) ?? [];
  if (ranges.length > 0) {
    const all = new BlockList();
    for (const range of ranges.flatMap((one) => listAt(one, 'spec', 'cidrs'))) {
      const [start = '', bits] = (textAt(range) ?? '').split('/');
      if (isIP(start) !== 0) all.addSubnet(start, Number(bits), familyOf(start));
    }
    return all.check(ip, familyOf(ip));
  }
  // Before 1.33, only a dry run shows the range. The Service's own namespace may be missing.
  const result = await orRefusal(
    planning.cluster.create(
      { resource, ref: { ...ref, namespace: 'default' } },
      {
        metadata: { generateName: 'cluster-backup-' },
        spec: { clusterIP: ip, ports: [{ port: 80 }] },
      },
    ),
  );
  if (!(result instanceof Refusal)) return true;
  return result.fields.some((one) => /^spec\.(clusterIP|ipFamilies)/.test(one)) ? false : undefined;
}
