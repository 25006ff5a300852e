// Each part of the page loads on its own, so that one that is unavailable does not hold up the rest.
const state = {products: [], stock: {}, cart: {}, orders: [], warehouse: [], customer: undefined};
const cartPath = `carts/${localStorage.cart ??= crypto.randomUUID()}`;
const $ = id => document.getElementById(id);
const price = cents => (cents / 100).toLocaleString('en', {style: 'currency', currency: 'EUR'});
const total = lines => price(lines.reduce((sum, line) => sum + line.quantity * line.product.cents, 0));
const isCartEmpty = () => Object.keys(state.cart).length === 0;
const isStaff = () => state.customer === 'warehouse';
const describe = line => `${line.quantity} × ${line.product.name}`;

async function api(method, path, body) {
  const response = await fetch(`api/${path}`,
    {method, headers: {'Content-Type': 'application/json'}, body: JSON.stringify(body)});
  const json = await response.json().catch(() => ({}));
  if (response.status === 401) state.customer = null;
  if (!response.ok) throw new Error(json.detail ?? `The shop responded with ${response.status}.`);
  return json;
}

async function load(part, path = part) {
  const served = await api('GET', path).catch(() => null);
  const labels = served?.receipts.map(receipt => `${receipt.level} · ${receipt.servedBy}`) ?? ['unavailable'];
  Object.assign($(`${part}-receipt`), {textContent: [...new Set(labels)].join(', '), className: served ? '' : 'failed'});
  if (served) state[part] = served.data;
  render();
}

async function loadCustomer() {
  state.orders = [];
  state.customer = await api('GET', 'login').then(login => login.customer, () => null);
  render();
  if (state.customer) await load('orders');
  if (isStaff()) await loadWarehouse();
}

async function loadWarehouse() {
  state.warehouse = [];
  await load('warehouse', `warehouse?status=${$('status').value}`);
}

// The browser reconnects automatically, and resumes after the last event.
function followOrders() {
  const show = (textContent, className) => Object.assign($('live-receipt'), {textContent, className});
  const events = new EventSource('api/live-orders');
  events.addEventListener('live', () => show('live', ''));
  events.onerror = () => show('reconnecting', 'failed');
  events.onmessage = event => {
    $('live').prepend(orderItem(JSON.parse(event.data)));
    $('live').children[5]?.remove();
  };
}

// A read at EVENTUAL may miss the latest write, so the page applies its own changes to the cart.
async function setQuantity(id, quantity) {
  if (quantity > 0) {
    if (isCartEmpty()) delete localStorage.order; // a new cart is not a retry of an unconfirmed order
    await api('PUT', `${cartPath}/${id}`, quantity);
    state.cart[id] = quantity;
  } else {
    await api('DELETE', `${cartPath}/${id}`);
    delete state.cart[id];
  }
}

// The order keeps its id until it is confirmed, so a retry is safe even after a reload.
async function checkOut() {
  if (isCartEmpty()) return $('message').textContent; // a double click
  const order = await api('PUT', `orders/${localStorage.order ??= crypto.randomUUID()}`, state.cart);
  // A retry returns the original order, so anything added since then stays in the cart.
  for (const {product, quantity} of order.lines) await setQuantity(product.id, (state.cart[product.id] ?? 0) - quantity);
  delete localStorage.order;
  await Promise.all([load('stock'), loadCustomer()]);
  return `Thank you. You ordered ${order.lines.map(describe).join(', ')}.`;
}

/** Returns an event handler that runs the action after all earlier ones, and shows its result. */
function handler(action) {
  const show = (textContent, className) => Object.assign($('message'), {textContent, className});
  return event => {
    event.preventDefault();
    actions = actions.then(action).then(text => show(text ?? '', ''), e => show(e.message, 'failed')).then(render);
  };
}

function element(tag, ...children) {
  const node = document.createElement(tag);
  node.append(...children);
  return node;
}

const cell = (text, note = '') => element('div', text, element('small', note));
const orderItem = order => element('li',
  cell(order.lines.map(describe).join(', '), new Date(order.placed).toLocaleString()),
  cell(total(order.lines), order.status?.toLowerCase()));

function warehouseItem({customer, id, lines, status}) {
  const ship = Object.assign(element('button', 'Ship'), {
    hidden: status !== 'OPEN',
    onclick: handler(() => api('POST', `warehouse/shipments?${new URLSearchParams({customer, id})}`).then(loadWarehouse)),
  });
  return element('li', cell(lines.map(describe).join(', '), customer), ship);
}

function cartButton(verb, product, change) {
  return Object.assign(element('button', verb), {
    id: `${verb}-${product.id}`,
    ariaLabel: `${verb} ${product.name}`,
    className: change < 0 ? 'quiet' : '',
    onclick: handler(() => setQuantity(product.id, (state.cart[product.id] ?? 0) + change)),
  });
}

function render() {
  const focused = document.activeElement.id;
  const lines = state.products.map(product => ({product, quantity: state.cart[product.id]})).filter(line => line.quantity);
  $('products').replaceChildren(...state.products.map(product => element('li',
    cell(product.name, product.description),
    cell(price(product.cents), product.id in state.stock ? `${state.stock[product.id]} in stock` : 'stock unknown'),
    cartButton('Add', product, 1))));
  $('cart').replaceChildren(...lines.map(line => element('li',
    cell(describe(line)), cell(total([line])), cartButton('Remove', line.product, -1))));
  $('orders').replaceChildren(...state.orders.map(orderItem));
  $('warehouse').replaceChildren(...state.warehouse.map(warehouseItem));
  $('staff').hidden = !isStaff();
  Object.assign($('checkout'), {disabled: !lines.length, textContent: `Check out ${lines.length ? total(lines) : ''}`});
  $('customer').textContent = state.customer;
  $('login').hidden = state.customer !== null;
  $('logout').hidden = $('history').hidden = !state.customer;
  if (focused) $(focused)?.focus({preventScroll: true});
}

$('login').onsubmit = handler(() => api('PUT', 'login', {customer: $('name').value}).then(loadCustomer));
$('logout').onsubmit = handler(() => api('DELETE', 'login').then(loadCustomer));
$('status').onchange = handler(loadWarehouse);
$('checkout').onclick = handler(checkOut);

let actions = load('cart', cartPath);
load('products');
load('stock');
loadCustomer();
followOrders();
