import type { SelectionRule } from '../../core/inventory';
import { valueAt } from '../shared/jsonValues';

/** See `Capabilities.selection`. */
export function selectionRulesOf(settings: unknown): SelectionRule[] {
  const rules = ['namespaces', 'resources', 'claims'].flatMap((name) =>
    ['include', 'exclude'].flatMap((list): SelectionRule[] => {
      const value = valueAt(settings, name, list);
      if (!Array.isArray(value)) return [];
      const patterns = value.filter((one) => typeof one === 'string');
      return [
        { field: `${name}.${list}`, patterns, ...(list === 'include' && { isInclude: true }) },
      ];
    }),
  );
  if (valueAt(settings, 'clusterObjects') === false)
    rules.push({ field: 'clusterObjects', patterns: ['*'] });
  return rules;
}
