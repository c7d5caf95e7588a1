{{/* The default log's format. Caddy logs the headers of failed requests, and this removes the credentials. */}}
{{- define "ticketrush.logFilter" }}
	format filter {
		request>headers>X-Wr-Pass delete
		request>headers>X-Hold-Token delete
		request>headers>X-Order-Token delete
		request>headers>X-Ticket-Token delete
		request>headers>X-Account-Token delete
		request>headers>X-Sale-Code delete
	}
{{- end -}}

{{- define "ticketrush.caddyfile" -}}
{{- $edge := .Values.edge -}}
{{- $room := .Values.room -}}
{{- /* Caddy accepts one default log, so the filter goes into the block in globalOptions if there is one. */ -}}
{{- $defaultLog := `(?m)^[ \t]*log([ \t]+default)?[ \t]+\{` -}}
{{- $options := trim (default "" $edge.globalOptions) -}}
{{- if not (regexMatch $defaultLog $options) }}{{ $options = print $options "\nlog {\n}" }}{{ end -}}
{{- $options = regexReplaceAllLiteral $defaultLog $options (print "log {" (include "ticketrush.logFilter" .)) -}}
{
	# The admin API has no authentication. Reach it with `kubectl port-forward`.
	admin 127.0.0.1:2019
	persist_config off
	skip_install_trust
	http_port 8080
	https_port 8443
	shutdown_delay {{ int $edge.shutdownDelaySeconds }}s
	grace_period {{ int $edge.drainSeconds }}s
	{{- with $edge.tls.email }}
	email {{ . }}
	{{- end }}
	servers {
		# HTTP/3 would advertise the container's port instead of the Service's.
		protocols h1 h2
		timeouts {
			read_header 10s
			idle 90s
		}
		max_header_size 16KiB
		{{- with $edge.trustedProxies }}
		trusted_proxies static {{ join " " . }}
		trusted_proxies_strict
		{{- end }}
		{{- with $edge.proxyProtocol }}
		listener_wrappers {
			proxy_protocol {
				allow {{ join " " . }}
			}
			tls
		}
		{{- end }}
	}
	waiting_room {
		edge {$POD_NAME}
		keys {file./etc/ticketrush/room.keys}
		stockd http://{{ include "ticketrush.nodes" . }}:7301 {
			key {file./etc/ticketrush/edge.key}
		}
	}
	{{ trim $options | replace "\n" "\n\t" }}
}

{{ if eq $edge.tls.mode "external" }}http://{{ end }}{{ .Values.host }} {
	{{- if eq $edge.tls.mode "secret" }}
	tls /etc/tls/tls.crt /etc/tls/tls.key
	{{- end }}
	waiting_room {{ $room.name }} {
		{{- with $room.event }}
		event {{ . }}
		{{- end }}
		{{- if not (or $edge.upstream (contains "event_path" (default "" $room.options))) }}
		event_path /buy/{{ $room.name }}/*
		{{- end }}
		{{- with $room.options }}
		{{ trim . | replace "\n" "\n\t\t" }}
		{{- end }}
	}
	stock_counts /v1/events/*/availability 2s
	@stockd path /v1/* /sandbox/*
	stockd @stockd
	{{- with $edge.siteDirectives }}
	{{ trim . | replace "\n" "\n\t" }}
	{{- end }}
	reverse_proxy {{ $edge.upstream | default (printf "%s-shop:7401" (include "ticketrush.name" .)) }}
}

{{ if ne $edge.tls.mode "external" -}}
# Without a site of its own, the port that redirects to HTTPS would ignore the `servers` options.
http:// {
}

{{ end -}}
# Probes and metrics. No Service exposes this port.
http://:9180 {
	@stopping vars {http.shutting_down} true
	@unknown not path /.wr/v1/{{ $room.name }}/health
	route {
		metrics /metrics
		respond /healthz 200
		respond @stopping 503
		respond /readyz 200
		respond @unknown 404
		waiting_room {{ $room.name }}
	}
}
{{- end -}}
