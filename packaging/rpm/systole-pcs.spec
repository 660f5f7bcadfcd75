Requires: (systole or systole-remote)
Provides: pcs = 0.11.5
Conflicts: pcs

%description
%{summary}. This package is untested on RPM systems.
