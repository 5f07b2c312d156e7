import './timeline.css';
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { scaleOf, ticksOf, type TimeRange } from './axis';
import type { Mark, MarkStyle } from './shapes';
import { Shape } from './symbols';
import { Track, type TrackProps } from './track';

/** One row of a timeline. */
export interface Lane extends Pick<TrackProps, 'label' | 'marks' | 'hasChart'> {
  id: string;
  /** Left of the marks, or above them in a narrow page. */
  header?: ComponentChildren;
  /** Below the marks. */
  footer?: ComponentChildren;
  class?: string;
}

interface Props extends Pick<TrackProps, 'endsNow' | 'selected'> {
  lanes: readonly Lane[];
  /** Older marks are counted at the left edge, and can still be chosen. */
  range: TimeRange;
  /** Called for a click, Enter and Space. `adds` is true for Space, and with Ctrl, Cmd or Shift. */
  onChoose?: (mark: Mark, adds: boolean, lane: Lane) => void;
}

/** The pixels that half a label needs at the right edge, and with the label "now". */
const LABEL_ROOM = 22;
const NOW_ROOM = 56;

/** Lanes of marks on one time axis. The left and right arrow keys move along a lane, and the others between lanes. */
export function Timeline({ lanes, range, onChoose, ...shared }: Props) {
  const [axis, width] = useWidth();
  useKeptFocus();
  const scale = useMemo(() => scaleOf(range, width), [range.from, range.until, width]);
  const ticks = useMemo(() => ticksOf(scale), [scale]);
  const labels = ticks.filter(({ x }) => x < width - (shared.endsNow ? NOW_ROOM : LABEL_ROOM));
  if (shared.endsNow) labels.push({ x: scale.x(scale.until), text: 'now' });
  return (
    <div
      class={lanes.some(({ header }) => header) ? 'timeline with-headers' : 'timeline'}
      onKeyDown={moveBetweenLanes}
    >
      <div class="axis" aria-hidden="true">
        <div ref={axis}>
          {labels.map(({ x, text }) => (
            <span style={{ left: `${x}px` }}>{text}</span>
          ))}
        </div>
      </div>
      {lanes.map((lane) => (
        <div key={lane.id} class={`lane ${lane.class ?? ''}`} data-lane={lane.id}>
          {lane.header && <div class="lane-header">{lane.header}</div>}
          <div class="lane-body">
            <Track
              {...shared}
              scale={scale}
              ticks={ticks}
              label={lane.label}
              marks={lane.marks}
              hasChart={lane.hasChart}
              onChoose={(mark, adds) => onChoose?.(mark, adds, lane)}
            />
            {lane.footer}
          </div>
        </div>
      ))}
    </div>
  );
}

/** Names the shapes. Screen readers get the same words with each mark. */
export function Legend(props: {
  names: Partial<Record<MarkStyle, string>>;
  children?: ComponentChildren;
}) {
  return (
    <p class="timeline-legend" aria-hidden="true">
      {Object.entries(props.names).map(([style, name]) => (
        <span>
          <Shape style={style as MarkStyle} /> {name}
        </span>
      ))}
      {props.children}
    </p>
  );
}

function moveBetweenLanes(event: KeyboardEvent & { currentTarget: HTMLElement }): void {
  const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
  const tracks = [...event.currentTarget.querySelectorAll<HTMLElement>('.track[tabindex]')];
  const index = tracks.findIndex((track) => track === event.target);
  if (step === undefined || index < 0) return;
  event.preventDefault();
  tracks[index + step]?.focus();
}

/** A lane loses the focus when it is moved to another place in the list. */
function useKeptFocus(): void {
  const focused = document.activeElement;
  useLayoutEffect(() => {
    if (focused instanceof HTMLElement && document.activeElement === document.body) focused.focus();
  });
}

function useWidth() {
  const element = useRef<HTMLDivElement>(null);
  const [width, setWidth] = useState(0);
  useLayoutEffect(() => {
    const { current } = element;
    if (current === null) return undefined;
    const measure = () => setWidth(current.clientWidth);
    measure();
    const observer = new ResizeObserver(measure);
    observer.observe(current);
    return () => observer.disconnect();
  }, []);
  return [element, width] as const;
}
