// The parts of a chart in small, for legends, tooltips and lists.
import { MARK_RADIUS, type MarkStyle, shapePath } from './shapes';

export function Shape({ style }: { style: MarkStyle }) {
  return <Sample class={`mark mark-${style}`} d={shapePath(style, 7, 7, MARK_RADIUS)} />;
}

export function AmountShape() {
  return <Sample class="amounts" d="M2 13V8h3v5ZM8 13V2h3v11Z" />;
}

export function SizeShape() {
  return <Sample class="size-line" d="M1 11L6 8L9 8L13 4" />;
}

function Sample(path: { class: string; d: string }) {
  return (
    <svg class="shape" width="14" height="14" aria-hidden="true">
      <path {...path} />
    </svg>
  );
}
