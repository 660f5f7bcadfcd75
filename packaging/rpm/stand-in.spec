# zypper removes a conflicting package before any script of the new one runs. With this empty package, the distribution's is
# upgraded instead, after Systole is installed. sos and crmsh also look for these names.
Epoch: 1
Requires: systole-manager
Requires(pre): systole-manager

%description
%{summary}.

%files
