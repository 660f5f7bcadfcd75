Requires: glibc >= %{libc}
Recommends: resource-agents

%description
%{summary}.

%install
mkdir -p %{buildroot}
cp -a %{tree}/usr %{buildroot}

%files
/usr/sbin/systole-postgresql
%dir /usr/lib/ocf/resource.d/systole
/usr/lib/ocf/resource.d/systole/postgresql
/usr/lib/systemd/system/postgresql.service.d
/usr/share/doc/systole-postgresql
