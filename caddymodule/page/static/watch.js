// In the syntax of old browsers on purpose: it runs where the page's modules do not, because the browser is too old for
// them or one of them was lost on its way. It then has the page work as without JavaScript: it shows what stands in the
// noscript elements, and loads the page again at the pace that the room asks for.
(function () {
  var began = Date.now();
  var shown = [];
  var due = 0;

  /* page.js shows the actions when it begins. */
  function runs() {
    var actions = document.getElementById('actions');
    return !actions || !actions.hidden;
  }

  function show() {
    var all = document.querySelectorAll('body noscript');
    for (var i = 0; i < all.length; i++) {
      var part = document.createElement('div');
      var from = new DOMParser().parseFromString(all[i].textContent, 'text/html').body;
      while (from.firstChild) part.appendChild(from.firstChild);
      var needs = part.querySelector('.needs');
      if (needs) needs.parentNode.removeChild(needs);
      all[i].parentNode.insertBefore(part, all[i]);
      shown.push(part);
    }
  }

  function wait(room) {
    due = Date.now() + room.again_s * 1000 * (1 + Math.random() / 4);
  }

  /* Keeps the fragment. Navigating to the current URL with one would only scroll, so the URL changes first. */
  function reload(room) {
    var fragment = location.hash;
    if (fragment) history.replaceState(null, '', room.base + '/page?return=' + encodeURIComponent(room.return) + fragment);
    location.replace(room.return.split('#')[0] + fragment);
  }

  /* A page that is loaded while nobody answers is lost for good, so the server is asked first. */
  function again(room) {
    var ask = new XMLHttpRequest();
    wait(room);
    ask.open('GET', room.base + '/frontier');
    ask.onload = function () { if (ask.status < 500 && !runs()) reload(room); };
    ask.send();
  }

  /* An edge of another version does not have the bundle, but every edge serves the modules without a version. */
  addEventListener('error', function (e) {
    if (e.target.id !== 'wr-bundle') return;
    var script = document.createElement('script');
    script.type = 'module';
    script.src = e.target.src.replace(/[^/]*\/[^/]*$/, 'page.js');
    document.head.appendChild(script);
  }, true);

  var timer = setInterval(function () {
    if (document.readyState === 'loading') return;
    if (runs()) {
      clearInterval(timer);
      while (shown.length) { var part = shown.pop(); part.parentNode.removeChild(part); }
      return;
    }
    if (Date.now() - began < (document.readyState === 'complete' ? 3000 : 10000)) return;
    var room = JSON.parse(document.getElementById('wr-room').textContent);
    if (!due) {
      show();
      wait(room);
    } else if (room.again_s && Date.now() > due) again(room);
  }, 500);
})();
