// The playground: puts and gets rows through any node, and cuts nodes off where that is possible.

import {each, html, set, show, showName} from './dom.js';
import {Picture} from './picture.js';
import {row, titlesOf} from './tables.js';
import {agreement, asked, basis, comparison, outcome, situation, why} from './words.js';

const PATH = '/api/playground';
const TIMEOUT_MILLIS = 10_000;
const ANSWERS = 8;
const HOPS = 3;

const EACH = '*';
const LEVELS = {
  '': 'default', strong: 'strong', session: 'session', bounded: 'bounded, 1 s', eventual: 'eventual',
};
const QUORUMS = {'': 'default', one: 'one', majority: 'majority', all: 'all'};

export class Playground {
  #section;
  #colours;
  #picture;
  #form;
  #offer = null;
  #links = null;
  #wasCut = false;
  #nodes = [];
  #session = '';
  #answers = [];

  constructor(section, colours) {
    this.#section = section;
    this.#colours = colours;
    this.#picture = new Picture(this.#find('#picture'), colours);
    this.#form = this.#find('#row');
    this.#form.addEventListener('submit', event => {
      event.preventDefault();
      this.#send(event.submitter.value);
    });
    this.#form.elements.value.addEventListener('keydown', event => {
      if (event.key === 'Enter') {
        event.preventDefault();
        this.#form.requestSubmit(this.#form.querySelector('[value=put]'));
      }
    });
    this.#form.elements.keyspace.addEventListener('change', () => this.#choices());
    this.#find('#token input').addEventListener('input', () => this.#explain());
    this.#find('#heal').addEventListener('click', () => this.#change('heal', ''));
    this.#find('#forget').addEventListener('click', () => {
      this.#session = '';
      show(this.#find('#outcome'), 'Started a new session.');
    });
  }

  #find(selector) {
    return this.#section.querySelector(selector);
  }

  /** Records the cluster's current nodes. */
  update(nodes) {
    this.#nodes = nodes.map(node => node.id);
  }

  /** Fetches the playground's capabilities. Stops asking once it is known to be disabled. */
  async refresh() {
    if (this.#offer?.on === false) {
      return;
    }
    this.#offer = await this.#fetch(PATH);
    this.#section.hidden = !this.#offer.on;
    if (this.#offer.on) {
      this.#choices();
      if (this.#offer.links) {
        this.#showLinks(await this.#fetch(`${PATH}/links`));
      }
      this.#explain();
    }
  }

  #choices() {
    const {keyspace, node, level, quorum} = this.#form.elements;
    options(keyspace, Object.fromEntries(this.#offer.keyspaces.map(({name}) => [name, name])));
    const others = this.#offer.nodes.length === 0 ? [this.#offer.asked] : this.#offer.nodes;
    options(node, {
      '': 'any node', ...Object.fromEntries(others.map(id => [id, `${id} only`])),
      ...(others.length > 1 ? {[EACH]: 'each node in turn'} : {}),
    });
    const eventual = this.#mode() === 'eventual';
    const {strong, ...weaker} = LEVELS;
    options(level, eventual ? weaker : LEVELS);
    options(quorum, eventual ? QUORUMS : {'': 'EVENTUAL only'});
    quorum.disabled = !eventual;
  }

  #mode() {
    const chosen = this.#form.elements.keyspace.value;
    return this.#offer.keyspaces.find(({name}) => name === chosen)?.mode;
  }

  #explain() {
    const wants = this.#offer.needs_token;
    this.#find('#token').hidden = !wants;
    const readOnly = wants && !this.#token();
    this.#form.firstElementChild.disabled = readOnly;
    show(this.#find('#situation'), readOnly
      ? 'This cluster requires a token to read or write rows. An administrator can create one with'
        + ' kv user token NAME. The token is kept only until you close this page.'
      : situation(this.#nodes, this.#links, this.#wasCut));
  }

  #token() {
    return this.#find('#token input').value.trim();
  }

  async #fetch(path, body) {
    const headers = {};
    if (body && this.#token() && location.protocol === 'https:') {
      headers.Authorization = `Bearer ${this.#token()}`;
    }
    if (body) {
      headers['Content-Type'] = 'application/json';
    }
    const response = await fetch(path, {
      method: body ? 'POST' : 'GET', headers, body: body && JSON.stringify(body),
      signal: AbortSignal.timeout(TIMEOUT_MILLIS),
    });
    return response.json();
  }

  async #send(verb) {
    const {keyspace, key, value, level, quorum, node} = this.#form.elements;
    const request = {keyspace: keyspace.value, verb, key: key.value, quorum: quorum.value};
    if (verb === 'put') {
      request.value = value.value;
    } else if (verb === 'get') {
      request.level = level.value;
    }
    set(this.#section, {'aria-busy': true});
    if (node.value === EACH) {
      // A comparison does not advance the session, which would make lagging nodes reject the read.
      const answers = [];
      for (const id of this.#offer.nodes) {
        answers.push(await this.#ask(id, request));
        this.#add(answers.at(-1));
      }
      show(this.#find('#outcome'), comparison(answers));
      set(this.#find('#outcome'), {class: null});
      show(this.#find('#why'), agreement(answers));
      this.#picture.compare(answers);
    } else {
      const answer = node.value
        ? await this.#ask(node.value, request) : await this.#follow(request);
      this.#session = answer.error?.code.startsWith('TOKEN_') ? '' : answer.session ?? this.#session;
      this.#add(answer);
    }
    set(this.#section, {'aria-busy': null});
  }

  /** Sends a request and follows redirects, as a client does. */
  async #follow(request) {
    const hops = [];
    let answer = await this.#ask(this.#offer.asked, request);
    while (this.#offer.nodes.includes(answer.error?.try_node) && hops.length < HOPS) {
      hops.push(answer.asked);
      answer = await this.#ask(answer.error.try_node, request);
    }
    return {...answer, hops};
  }

  async #ask(node, request) {
    const path = node === this.#offer.asked ? PATH : `${PATH}/nodes/${encodeURIComponent(node)}`;
    try {
      const answer = await this.#fetch(path, {...request, session: this.#session});
      return {holders: [], hops: [], ...answer, asked: node, request};
    } catch (failure) {
      const error = {code: 'UNAVAILABLE', message: `${node} is not responding`, definite: false};
      return {holders: [], hops: [], asked: node, request, error};
    }
  }

  #add(answer) {
    show(this.#find('#outcome'), outcome(answer));
    set(this.#find('#outcome'), {class: answer.error ? 'bad' : null});
    show(this.#find('#why'), why(answer, this.#nodes));
    this.#picture.update(answer, this.#links);
    this.#answers = [answer, ...this.#answers].slice(0, ANSWERS);
    const table = this.#find('#answers');
    table.hidden = false;
    const body = table.querySelector('tbody');
    const titles = titlesOf(body);
    each(body, this.#answers, () => row(titles), (line, each) => {
      const [node, request, answered, base] = line.children;
      showName(node, each.asked, this.#colours.of(each.asked));
      show(request, asked(each.request));
      show(answered, outcome(each));
      show(base, basis(each));
    });
  }

  async #change(action, node) {
    try {
      const changed = await this.#fetch(`${PATH}/links`, {action, node});
      if (changed.error) {
        show(this.#find('#situation'), changed.error.message);
        return;
      }
      this.#showLinks(changed);
      this.#explain();
    } catch (failure) {
      show(this.#find('#situation'), 'This node did not respond; the change may not have been applied.');
    }
  }

  #showLinks(links) {
    if (!links.cut) {
      return; // The link controller did not respond; the next refresh retries.
    }
    this.#wasCut ||= links.cut.length > 0;
    this.#links = links;
    const panel = this.#find('#links');
    panel.hidden = false;
    this.#find('#heal').disabled = links.cut.length === 0;
    each(panel.querySelector('ul'), this.#nodes, () => this.#linkRow(), (item, node) => {
      const [name, state, cut, pause] = item.children;
      const isCut = links.cut.includes(node);
      const isPaused = links.paused.includes(node);
      item.dataset.node = node;
      set(item, {class: isCut || isPaused ? 'bad' : null});
      showName(name, node, this.#colours.of(node));
      show(state, [isCut && 'cut off', isPaused && 'paused'].filter(Boolean).join(', ') || 'connected');
      set(cut, {'aria-label': `Cut off ${node}`});
      cut.disabled = isCut;
      show(pause, isPaused ? 'Resume' : 'Pause');
      set(pause, {'aria-label': `${pause.textContent} ${node}`});
      pause.dataset.action = isPaused ? 'resume' : 'pause';
      pause.disabled = node === this.#offer.asked;
      pause.title = pause.disabled ? 'This node serves the page; pause it from the console of another node' : '';
    });
  }

  #linkRow() {
    const item = html('li', '', html('span'), html('span', 'state'), html('button', '', 'Cut off'), html('button'));
    const [, , cut, pause] = item.children;
    cut.type = 'button';
    pause.type = 'button';
    cut.addEventListener('click', () => this.#change('cut', item.dataset.node));
    pause.addEventListener('click', () => this.#change(pause.dataset.action, item.dataset.node));
    return item;
  }
}

/** Replaces the options of a select, keeping the selection if possible and otherwise the first. */
function options(select, choices) {
  const chosen = select.value;
  each(select, Object.entries(choices), () => html('option'), (option, [value, text]) => {
    set(option, {value});
    show(option, text);
  });
  const kept = Object.hasOwn(choices, chosen) ? chosen : Object.keys(choices)[0];
  if (select.value !== kept) {
    select.value = kept;
  }
}
