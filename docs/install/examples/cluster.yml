# A Systole cluster with a floating address, on Debian. See ../ansible.md.
- name: Set up the cluster
  hosts: cluster
  any_errors_fatal: true
  vars:
    cluster_name: my_cluster
    first: "{{ groups['cluster'] | first }}"
    # For a trial only. With real data, add fence devices here and enable fencing.
    configuration: |
      property stonith-enabled=false
      primitive VIP ocf:heartbeat:IPaddr2 params ip={{ address }} op monitor interval=10s timeout=20s
  gather_facts: false
  become: true
  tasks:
    - name: Copy the packages
      ansible.builtin.copy:
        src: "{{ item }}"
        dest: /var/cache/systole/
        mode: "0644"
      loop: "{{ query('fileglob', packages ~ '/*.deb') | reject('search', '/systole-remote_') }}"
      register: copied

    # The apt module takes only one file, and these must be installed together.
    - name: Install or upgrade them, on one host at a time
      ansible.builtin.command:
        argv: "{{ ['apt-get', 'install', '-y', 'resource-agents'] + copied.results | map(attribute='dest') | list }}"
      environment: { DEBIAN_FRONTEND: noninteractive, LC_ALL: C }
      throttle: 1
      register: apt
      changed_when: "'Setting up' in apt.stdout"

    - name: Set the password of hacluster
      ansible.builtin.user:
        name: hacluster
        password: "{{ password | password_hash('sha512', (inventory_hostname | hash('sha1'))[:16]) }}"

    - name: Configure the cluster from its first node
      when: inventory_hostname == first
      block:
        - name: Authenticate the hosts
          ansible.builtin.command:
            cmd: pcs host auth {{ groups['cluster'] | join(' ') }} -u hacluster
            stdin: "{{ password }}"
          no_log: true
          register: auth
          # a host always reports itself as newly authorized
          changed_when: "auth.stderr.count(': Authorized') > 1"

        - name: Look for the cluster
          ansible.builtin.command: grep -qsw "cluster_name:.{{ cluster_name }}" /etc/corosync/corosync.conf
          register: existing
          changed_when: false
          failed_when: false

        - name: Create the cluster
          ansible.builtin.command: pcs cluster setup {{ cluster_name }} {{ groups['cluster'] | join(' ') }} --enable --start --wait=120
          when: existing.rc != 0

        - name: Apply the configuration
          ansible.builtin.command:
            cmd: systole apply - --exit-code
            stdin: "{{ configuration }}"
          register: applied
          changed_when: applied.rc == 0
          failed_when: applied.rc not in [0, 3]
