import * as z from 'zod';
import type { ErrorFactory } from '../../../core/errors';
import { parseJson } from '../../../core/util/parseJson';
import type { Probe } from '../http/settings';
import { PRODUCT_TITLES, RAFT_PRODUCTS, type RaftProduct } from './product';

const names = z.array(z.string());

/** For each product, a request that only it serves, and that needs no token and no leader. */
const SIGNATURES: Readonly<Record<RaftProduct, { path: string; schema: z.ZodType }>> = {
  consul: { path: '/v1/catalog/datacenters', schema: names },
  nomad: { path: '/v1/regions', schema: names },
  vault: { path: '/v1/sys/seal-status', schema: z.object({ sealed: z.boolean() }) },
};

export async function respondsLike(product: RaftProduct, probe: Probe): Promise<boolean> {
  const { path, schema } = SIGNATURES[product];
  return parseJson((await probe(path)) ?? '', schema) !== undefined;
}

/** Names a server of another product. One that shows no product is accepted: a proxy may allow only some paths. */
export async function assertProduct(
  expected: RaftProduct,
  probe: Probe,
  where: string,
  wrongProduct: ErrorFactory,
): Promise<void> {
  if (await respondsLike(expected, probe)) return;
  for (const other of RAFT_PRODUCTS) {
    if (other === expected || !(await respondsLike(other, probe).catch(() => false))) continue;
    throw wrongProduct({
      message: `${where} is a ${PRODUCT_TITLES[other]} server. No token was sent to it.`,
      next: `Use the address of ${PRODUCT_TITLES[expected]}, or set "system" to "${other}".`,
    });
  }
}
