// The center of the ring's drawing: the nodes by region, and the links between them.

import {truncate} from '../bytes.js';
import {arc, chip, classes, curvedText, point, shape, TURN} from './shapes.js';

const CHIP_MAX = 16;
const REGION_LABEL_MAX = 18;
const REGION_LENGTH_MAX = 16;
const UPRIGHT_LENGTH_MAX = 3;
const CROSSES_MAX = 6;

/** Beyond this many nodes, a full mesh is unreadable. */
const MESH_NODES_MAX = 5;

/** Draws the network within a radius. */
export function drawNetwork(model, colors, focus, room) {
  const {nodes} = model;
  const regions = model.regions.length > 1 ? model.regions : [];
  const gap = regions.length > 0 ? 0.7 : 0;
  const step = TURN / (nodes.length + gap * regions.length);
  const label = Math.min(REGION_LABEL_MAX, room / 6);
  const outside = room - label / 3 - (gap ? label : label / 3);
  const radius = Math.min(CHIP_MAX, room / 6, (outside * step) / (2.3 + step));
  const distance = nodes.length === 1 ? 0 : Math.min(outside - radius - 4, room * 0.66);
  // At the top, a region's name would look like the label of a track.
  const first = gap && (step * (1 + gap)) / 2;
  const angleOf = node => first + step * (nodes.indexOf(node) + gap * regions.indexOf(node.region));
  const spanOf = region => [nodes.find(node => node.region === region), nodes.findLast(node => node.region === region)].map(angleOf);
  const middleOf = region => (spanOf(region)[0] + spanOf(region)[1]) / 2;
  const endOf = (node, bundle) => (bundle ? point(distance - radius - 7, middleOf(node.region)) : point(distance, angleOf(node)));
  const links = shownLinks(model, focus.node);
  const crossed = links.filter(link => link.cut).length <= CROSSES_MAX;
  const lit = focus.node ? [focus.node] : focus.nodes;
  return shape('g', {class: 'network'},
    ...regions.map((region, i) => shape('g', {class: 'region'},
      shape('path', {d: `M${arc(distance, spanOf(region)[0], spanOf(region)[1] + 0.001)}`, class: 'area', 'stroke-width': 2 * radius + 10}),
      regionTitle(i, region, distance + radius + 8 + label / 2, middleOf(region)))),
    ...links.map(link => drawLink(endOf(link.a, link.bundle), endOf(link.b, link.bundle), link, crossed)),
    ...nodes.map(node => {
      const {id, responds} = node;
      const [cx, cy] = endOf(node);
      return shape('g', {'data-select': `node=${id}`},
        shape('title', {}, responds ? id : `${id}: no response`),
        id === model.self && shape('circle', {class: 'self', cx, cy, r: radius + 3.5}),
        chip({distance, angle: angleOf(node), radius, markAngle: angleOf(node) + 0.9}, model.label(id),
          classes(colors.of(id), !responds && 'silent', lit?.includes(id) && 'lit'), !responds && '?'));
    }));
}

/**
 * Returns the links to draw. In a large cluster, the links between two regions are one bundle if they are all alike.
 * Of the others, it draws those of the selected or the serving node, and the cuts between nodes that respond.
 */
function shownLinks(model, selected) {
  const links = model.links().sort((a, b) => a.cut - b.cut);
  const touches = (link, id) => link.a.id === id || link.b.id === id;
  if (selected || model.nodes.length <= MESH_NODES_MAX) {
    return links.filter(link => !selected || touches(link, selected));
  }
  return links.flatMap(link => {
    const parallel = links.filter(({a, b}) => a.region === link.a.region && b.region === link.b.region);
    if (link.a.region !== link.b.region && parallel.every(other => other.cut === link.cut)) {
      return link === parallel[0] ? [{...link, bundle: true}] : [];
    }
    const withinRegion = model.regions.length > 1 && link.a.region === link.b.region && !link.cut;
    return (touches(link, model.self) && !withinRegion) || (link.cut && link.a.responds && link.b.responds) ? [link] : [];
  });
}

function drawLink([x1, y1], [x2, y2], {cut, bundle}, crossed) {
  return shape('g', {class: classes('link', cut && 'cut', bundle && 'bundle')},
    shape('line', {x1, y1, x2, y2}),
    cut && crossed && shape('g', {transform: `translate(${(x1 + x2) / 2} ${(y1 + y2) / 2})`},
      shape('circle', {r: 8}), shape('path', {d: 'M-4 -4l8 8m0 -8l-8 8'})));
}

function regionTitle(number, name, distance, angle) {
  const [x, y] = point(distance, angle);
  return name.length <= UPRIGHT_LENGTH_MAX
    ? shape('text', {x, y, class: 'title'}, name)
    : curvedText(`ring-region-${number}`, truncate(name, REGION_LENGTH_MAX), distance, angle, 'title');
}
