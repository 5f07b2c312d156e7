import { renamedId, type NodeNaming } from '../model/nodeRenames';
import type { ComparedObject, ComparedTree } from './compare';
import { comparePaths } from './pathIndex';

/** Returns a tree with other names for its nodes, to compare it with a tree of another time. */
export function renamedTree(tree: ComparedTree, naming: NodeNaming | undefined): ComparedTree {
  if (naming === undefined) return tree;
  const coverage = tree.coverage?.map((rule) => ({
    ...rule,
    prefix: renamedId(rule.prefix, naming),
  }));
  return {
    coverage,
    // New names change the order, so the paths are sorted in memory.
    async *walk(from = ''): AsyncGenerator<ComparedObject, undefined> {
      const objects: ComparedObject[] = [];
      for await (const { path, kind, fingerprint, baseFingerprint } of tree.walk())
        objects.push({ path: renamedId(path, naming), kind, fingerprint, baseFingerprint });
      objects.sort((a, b) => comparePaths(a.path, b.path));
      yield* objects.filter(({ path }) => comparePaths(path, from) >= 0);
    },
  };
}
