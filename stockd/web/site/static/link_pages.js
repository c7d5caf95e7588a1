// The script of /o/ and /t/. These pages share most of their modules, so one bundle is much smaller than two.
if (location.pathname === '/o/') import('./o.js');
else import('./t.js');
