# zypper removes a conflicting package before any script of the new one runs. With this empty package, the distribution's is
# upgraded instead, after Systole is installed. sos and crmsh also look for these names.
Epoch: 1
Requires: systole-manager
Requires(pre): systole-manager

%description
%{summary}.

%install
mkdir -p %{buildroot}/usr/share/systole-stand-ins

%files
# by this, the removal of Systole knows that the distribution's package follows
%dir /usr/share/systole-stand-ins
